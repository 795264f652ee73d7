import { constants } from 'node:fs'
import { open } from 'node:fs/promises'
import { setTimeout } from 'node:timers/promises'
import { codeOf, ConflictError } from '@mycelium/component'
import { deviceOf, mounts, relaysOf } from './kernel.ts'
import { isRoot, type MountFiles } from './mount-files.ts'
import { run } from './programs.ts'

/** A loop device and `fuse2fs` let go of their file some time after they were told to. */
const LETTING_GO = { tries: 300, pauseMs: 100 }

/** Undoes as much of a mount as there is, from the top. Stops at what is in use. */
export async function takeDown(files: MountFiles): Promise<void> {
  const device = deviceOf(files)
  for (const { source, target } of mounts()) {
    if (source !== device && source !== files.disk) continue
    if (mounts().find((top) => top.target === target)?.source !== source) {
      throw new ConflictError(`something else is mounted over ${target}. To do: unmount that`)
    }
    await unmountFolder(target)
  }
  if (device !== undefined) {
    await flushUnused(device)
    await run(device.startsWith('/dev/loop') ? 'losetup' : 'nbd-client', ['-d', device])
  }
  for (let tries = 1; mounts().some(({ target }) => target === files.fuse); tries++) {
    await unmountFolder(files.fuse).catch(async (error: unknown) => {
      if (tries >= LETTING_GO.tries) throw error
      await setTimeout(LETTING_GO.pauseMs)
    })
  }
  endRelay(files)
}

/** It keeps nothing that it has answered. Requests that wait in it fail. */
export function endRelay(files: MountFiles): void {
  for (const pid of relaysOf(files)) {
    try {
      process.kill(pid, 'SIGKILL')
    } catch (error) {
      if (codeOf(error) !== 'ESRCH') throw error
    }
  }
}

async function unmountFolder(target: string): Promise<void> {
  await (isRoot() ? run('umount', [target]) : run('fusermount3', ['-u', target])).catch(
    (cause: Error) => {
      throw new ConflictError(`${cause.message} To do: end what uses it (fuser -vm ${target})`, {
        cause,
      })
    },
  )
}

/** A mount in a container is not seen from here, but holds its device for itself. */
async function flushUnused(device: string): Promise<void> {
  try {
    await using file = await open(device, constants.O_RDONLY | constants.O_EXCL)
    await file.sync()
  } catch (error) {
    if (codeOf(error) === 'EIO') return // a mount that has failed must go too
    if (codeOf(error) !== 'EBUSY') throw error
    throw new ConflictError(`${device} is still in use, perhaps in a container. To do: end that`)
  }
}
