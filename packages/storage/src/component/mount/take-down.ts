import { constants } from 'node:fs'
import { open } from 'node:fs/promises'
import { setTimeout } from 'node:timers/promises'
import { codeOf, ConflictError } from '@mycelium/component'
import { toDo } from '@mycelium/interface/errors'
import { deviceOf, mounts, relaysOf } from './kernel.ts'
import { isRoot, type MountFiles } from './mount-files.ts'
import { run } from './programs.ts'

/** How long to retry an unmount. A loop device and `fuse2fs` release their file with a delay. */
const LETTING_GO = { tries: 300, pauseMs: 100 }
/**
 * How often to try a device that is in use. A container that is starting has a copy of every mount
 * until it has changed to its own root.
 */
const IN_USE_TRIES = 50

/** Undoes whatever exists of a mount, from the top layer down. Rejects at a layer in use. */
export async function takeDown(files: MountFiles): Promise<void> {
  const device = deviceOf(files)
  for (const { source, target } of mounts()) {
    if (source !== device && source !== files.disk) continue
    if (mounts().find((top) => top.target === target)?.source !== source) {
      throw new ConflictError(`something else is mounted over ${target}`, {
        remedy: 'unmount that',
      })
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

/** Kills the relay. It buffers no acknowledged writes, and its pending requests fail. */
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
      const remedy = `end what uses it (fuser -vm ${target})`
      // The program ends its sentence itself.
      const message = `${cause.message} ${toDo('', remedy)}`
      throw new ConflictError({ message, remedy }, { cause })
    },
  )
}

/**
 * Flushes a device, or rejects if it stays in use. A mount in a container is not visible here, but
 * holds its device exclusively.
 */
async function flushUnused(device: string, triesLeft = IN_USE_TRIES): Promise<void> {
  try {
    await using file = await open(device, constants.O_RDONLY | constants.O_EXCL)
    await file.sync()
  } catch (error) {
    if (codeOf(error) === 'EIO') return // A failed mount must be removable too.
    if (codeOf(error) !== 'EBUSY') throw error
    if (triesLeft <= 1)
      throw new ConflictError(`${device} is still in use, perhaps in a container`, {
        remedy: 'end that',
      })
    await setTimeout(LETTING_GO.pauseMs)
    await flushUnused(device, triesLeft - 1)
  }
}
