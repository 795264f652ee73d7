/** A disk with ext4 whose requests can hang, be slow or fail. It needs root. */
import { execFile, spawnSync } from 'node:child_process'
import { existsSync } from 'node:fs'
import { mkdir, truncate, writeFile } from 'node:fs/promises'
import { promisify } from 'node:util'
import { NotReadyError } from '@mycelium/component'
import { embed } from '@mycelium/interface/embed'
import { messageOf } from '@mycelium/interface/errors'
import { Child, ownProgram } from '../../demo/child.ts'
import type { ImageCommand, ImageEvent } from '../../internal/image-server.ts'
import type { DiskFault } from './faults.ts'

/** The image is sparse. Guests are placed only where their whole disks would fit. */
const DISK_BYTES = 256 * 2 ** 30
const MKFS = ['-q', '-m', '0', '-T', 'largefile', '-E', 'assume_storage_prezeroed=1']
/** The mount options, chosen so that a journal commit flushes the device once instead of twice. */
const MOUNT_OPTIONS = 'loop,errors=remount-ro,data=writeback,journal_async_commit'
const EVICT = embed('./evict-pages.sh', import.meta.url)

async function run(program: string, ...args: readonly string[]): Promise<string> {
  return (await promisify(execFile)(program, args)).stdout.trim()
}

/** Returns whether this process has what such a disk needs. */
export function hasFaultyDisks(): boolean {
  const hasDevices = ['/dev/fuse', '/dev/loop-control'].every(existsSync)
  return process.geteuid?.() === 0 && hasDevices && spawnSync('mkfs.ext4', ['-V']).status === 0
}

/**
 * The file system is on a loop device, whose image a child process serves. When that process dies,
 * all requests fail, so no process stays blocked. Use it in a PID and a mount namespace, whose end
 * removes everything.
 */
export class FaultyDisk {
  /** The mount point. The image is beside it. */
  readonly folder: string
  readonly #image: string
  readonly #server: Child<ImageCommand, ImageEvent>
  #answered: (() => void) | undefined
  #isMounted = false

  private constructor(folder: string) {
    this.folder = folder
    this.#image = `${folder}.img`
    const program = { ...ownProgram(), prefix: ['unshare', '--mount'] }
    const args = ['image-server', '--path', this.#image]
    this.#server = new Child(args, () => this.#answered?.(), program)
  }

  /** Creates and mounts disks. Rejects with `ERR_NODE_NOT_READY` if that is not possible. */
  static async createAll(folders: readonly string[]): Promise<readonly FaultyDisk[]> {
    try {
      const disks: FaultyDisk[] = []
      for (const folder of folders) {
        await mkdir(folder)
        await writeFile(`${folder}.img`, '')
        await truncate(`${folder}.img`, DISK_BYTES)
        await run('mkfs.ext4', ...MKFS, `${folder}.img`)
        const disk = new FaultyDisk(folder)
        await disk.#nextAnswer()
        disks.push(disk)
      }
      // The servers' namespaces must have none of these mounts. A server that dies as their last
      // user would wait for itself.
      for (const disk of disks) await disk.#mount()
      return disks
    } catch (cause) {
      const fix = 'run it as root, with e2fsprogs installed, on a kernel with loop devices and FUSE'
      const why = messageOf(cause).trim().split('\n').at(-1)
      throw new NotReadyError(`no disk can be made for the drill: ${why}`, { fix, cause })
    }
  }

  /** Sets or ends the fault. After errors, the file system also needs {@link remount}. */
  async setFault(fault: DiskFault | undefined): Promise<void> {
    // Only a read that misses the cache can hang.
    if (fault === 'disk-hangs') await this.evict()
    this.#server.tell({ fault })
    await this.#nextAnswer()
  }

  /** Drops the cached pages of its larger files, so that they are read from the disk again. */
  async evict(): Promise<void> {
    await run('sh', '-c', EVICT, this.folder)
  }

  /** Mounts the disk again, which replays its journal. It rejects while a process uses the disk. */
  async remount(): Promise<void> {
    if (this.#isMounted) await run('umount', this.folder)
    this.#isMounted = false
    // A dying process can keep the file system alive in its own mount namespace. A mount would then
    // return that file system as it is, which is read-only after errors.
    const device = await run('losetup', '--associated', this.#image)
    if (device !== '') throw new Error(`the disk is still in use: ${device}`)
    await this.#mount()
  }

  async #mount(): Promise<void> {
    await run('mount', '-t', 'ext4', '-o', MOUNT_OPTIONS, this.#image, this.folder)
    this.#isMounted = true
    // Without direct I/O, the loop device would send only one request at a time.
    await run('losetup', '--direct-io=on', await run('findmnt', '-no', 'SOURCE', this.folder))
  }

  #nextAnswer(): Promise<void> {
    return new Promise((resolve, reject) => {
      this.#answered = resolve
      void this.#server.exited.then(() => reject(new Error(this.#server.complaint)))
    })
  }
}
