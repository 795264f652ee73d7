/** A small ext4 file system in a file, on which faults are injected. It needs root. */
import { execFile, spawn } from 'node:child_process'
import { once } from 'node:events'
import { chmod, mkdir, open, readdir, rm, truncate, writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { promisify } from 'node:util'
import { NotReadyError } from '@mycelium/component'
import { embed } from '@mycelium/interface/embed'

const DISK_BYTES = 256 * 2 ** 20
const FILLER = 'filler'

async function run(program: string, ...args: readonly string[]): Promise<void> {
  await promisify(execFile)(program, args)
}

export class LoopDisk {
  readonly #folder: string
  readonly #image: string
  #isFrozen = false

  /** @param folder - the mount point to create. The image file is placed beside it. */
  constructor(folder: string) {
    this.#folder = folder
    this.#image = `${folder}.img`
  }

  /** Creates and mounts the disk. Rejects with `ERR_NODE_NOT_READY` if that is not possible. */
  async create(): Promise<void> {
    try {
      await mkdir(this.#folder)
      await writeFile(this.#image, '')
      await truncate(this.#image, DISK_BYTES)
      await run('mkfs.ext4', '-q', '-m', '0', this.#image)
      await this.#mount()
    } catch (cause) {
      const fix = 'run it as root, with e2fsprogs installed, on a kernel with loop devices'
      const why = (cause as Error).message.trim().split('\n').at(-1)
      throw new NotReadyError(`no disk can be made for the drill: ${why}`, { fix, cause })
    }
    await chmod(this.#folder, 0o700)
  }

  /** Every write waits while the file system is frozen. */
  async setFrozen(isFrozen: boolean): Promise<void> {
    if (isFrozen === this.#isFrozen) return
    await run('fsfreeze', isFrozen ? '--freeze' : '--unfreeze', this.#folder)
    this.#isFrozen = isFrozen
  }

  async fill(): Promise<void> {
    await using file = await open(join(this.#folder, FILLER), 'a')
    for (let bytes = 2 ** 22; bytes >= 1_024;) {
      try {
        await file.appendFile(new Uint8Array(bytes))
      } catch (error) {
        if ((error as NodeJS.ErrnoException).code !== 'ENOSPC') throw error
        bytes /= 4
      }
    }
  }

  async makeRoom(): Promise<void> {
    await rm(join(this.#folder, FILLER))
  }

  /** Aborts the file system as ext4 does after an error. All writes fail, even to open files. */
  async abort(): Promise<void> {
    await run('mount', '-o', 'remount,abort', this.#folder)
  }

  /** Mounts the disk again, which replays its journal. No process may be using it. */
  async remount(): Promise<void> {
    await this.unmount()
    await this.#mount()
  }

  /** Unmounts the disk. No process may be using it. */
  async unmount(): Promise<void> {
    await run('umount', this.#folder)
  }

  /** Deletes everything but the entries with these names. */
  async empty(...kept: readonly string[]): Promise<void> {
    const names = (await readdir(this.#folder)).filter((name) => !kept.includes(name))
    // A daemon may create a file while its directory is being deleted.
    const options = { recursive: true, force: true, maxRetries: 10 }
    for (const name of names) await rm(join(this.#folder, name), options)
  }

  async #mount(): Promise<void> {
    await run('mount', '-o', 'loop', this.#image, this.#folder)
  }
}

const THAW = embed('./thaw-disks.sh', import.meta.url)

/**
 * Thaws the disks in a directory when the result is disposed, or when this process dies. A process
 * blocked on a frozen file system cannot be killed, so this must run outside the drill's
 * namespaces.
 */
export function thawAtEnd(folder: string): AsyncDisposable {
  const guard = spawn('unshare', ['--mount', 'sh', '-c', THAW, 'sh', folder], {
    stdio: ['pipe', 'ignore', 'ignore'],
    detached: true, // It must outlive a signal to our process group.
  })
  guard.stdin.on('error', () => {}) // Without root it has ended, and no disk was made either.
  const ended = once(guard, 'exit')
  return {
    [Symbol.asyncDispose]: async () => {
      guard.stdin.end()
      await ended
    },
  }
}
