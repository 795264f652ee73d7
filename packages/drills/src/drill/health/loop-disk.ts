/** A small ext4 file system in a file, on which faults are injected. It needs root. */
import { execFile, spawn } from 'node:child_process'
import { once } from 'node:events'
import { chmod, mkdir, open, readdir, rm, truncate, writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { promisify } from 'node:util'
import { NotReadyError } from '@mycelium/component'

const DISK_BYTES = 256 * 2 ** 20
const FILLER = 'filler'

async function run(program: string, ...args: readonly string[]): Promise<void> {
  await promisify(execFile)(program, args)
}

export class LoopDisk {
  readonly #folder: string
  readonly #image: string
  #isFrozen = false

  /** @param folder - the mount point, which is made; the file lies beside it */
  constructor(folder: string) {
    this.#folder = folder
    this.#image = `${folder}.img`
  }

  /** Rejects `ERR_NODE_NOT_READY` where that cannot be done. */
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

  /** Does what ext4 does after an error: it takes no more writes, also to open files. */
  async abort(): Promise<void> {
    await run('mount', '-o', 'remount,abort', this.#folder)
  }

  /** Mounts it anew, which replays its journal. No process may use it. */
  async remount(): Promise<void> {
    await run('umount', this.#folder)
    await this.#mount()
  }

  /** Deletes everything but the entries with these names. */
  async empty(...kept: readonly string[]): Promise<void> {
    const names = (await readdir(this.#folder)).filter((name) => !kept.includes(name))
    // A daemon may make a file while its folder is being deleted.
    const options = { recursive: true, force: true, maxRetries: 10 }
    for (const name of names) await rm(join(this.#folder, name), options)
  }

  async #mount(): Promise<void> {
    await run('mount', '-o', 'loop', this.#image, this.#folder)
  }
}

/** Waits until its input ends, and then thaws the disks in `$1` that are still in use. */
const THAW = `
  cat
  for image in "$1"/*.img; do
    for device in $(losetup --associated "$image" --noheadings --output NAME); do
      mount "$device" "\${image%.img}" && fsfreeze --unfreeze "\${image%.img}"
    done
  done
`

/**
 * Thaws the disks in a folder when the result is disposed of, or when this process dies. A process
 * that waits for a frozen file system cannot be killed, so this must run outside the container.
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
