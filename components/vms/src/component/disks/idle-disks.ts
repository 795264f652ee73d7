import { statfs } from 'node:fs/promises'
import { NotReadyError } from '@mycelium/component'
import { type IdleDisk, openBlankDisk, openIdleDisk } from '@mycelium/endophyte'
import type { Clock } from '@mycelium/interface'
import type { VmDefinition } from '../definition.ts'
import { diskOf } from './disk-folders.ts'

/** How long a disk stays open after its last request. A backup sends them one after the other. */
const LINGER_MS = 2_000
/** What a clone or a restore leaves free for the guests that run: the smaller of the two. */
const RESERVE = { bytes: 2 * 2 ** 30, share: 0.05 } as const

interface Opened {
  readonly disk: Promise<IdleDisk | undefined>
  userCount: number
  /** Defined once it takes no more users. It resolves when the disk is closed. */
  closing?: Promise<void>
  cancelLinger?: () => void
  onUnused?: () => void
}

/** The disks of stopped VMs that this daemon has open. It closes one when its VM is started. */
export class IdleDisks implements AsyncDisposable {
  readonly #clock: Clock
  readonly #diskFolder: string
  readonly #snapshotFormat: () => 1 | 2
  /** By VM id. */
  readonly #opened = new Map<string, Opened>()

  constructor(clock: Clock, diskFolder: string, mayLogBlocks: () => boolean) {
    this.#clock = clock
    this.#diskFolder = diskFolder
    this.#snapshotFormat = () => (mayLogBlocks() ? 2 : 1)
  }

  /** Returns true while a host process could not open the disk, and frees it for a started VM. */
  isOpen(vm: VmDefinition): boolean {
    if (!vm.isStopped) void this.close(vm)
    return this.#opened.has(vm.id)
  }

  /**
   * Runs `work` with this host's copy, or with undefined if there is none.
   * @param isErased - whether to replace the copy with a blank one first
   */
  async use<Result>(
    vm: VmDefinition,
    work: (disk: IdleDisk | undefined) => Promise<Result>,
    { isErased = false } = {},
  ): Promise<Result> {
    const place = diskOf(vm, this.#diskFolder)
    if (place === undefined || !vm.isStopped) throw new NotReadyError(`${vm.name} is starting here`)
    const init = { ...place, snapshotFormat: this.#snapshotFormat }
    if (isErased) await this.close(vm)
    while (this.#opened.get(vm.id)?.closing) await this.#opened.get(vm.id)?.closing
    const opened: Opened = this.#opened.get(vm.id) ?? {
      disk: isErased ? openBlankDisk(init) : openIdleDisk(init),
      userCount: 0,
    }
    this.#opened.set(vm.id, opened)
    opened.userCount++
    opened.cancelLinger?.()
    let disk: IdleDisk | undefined
    try {
      return await work((disk = await opened.disk))
    } finally {
      if (--opened.userCount === 0) this.#unused(vm, opened, disk ? LINGER_MS : 0)
    }
  }

  /** Rejects if the disk for VMs is so full that a new copy must not take more of it. */
  async checkRoom(): Promise<void> {
    const { bavail, blocks, bsize } = await statfs(this.#diskFolder)
    if (bavail * bsize >= Math.min(RESERVE.bytes, blocks * bsize * RESERVE.share)) return
    throw new NotReadyError(`the disk with ${this.#diskFolder} has no room for this copy`)
  }

  /** Closes a disk once its present users are done. Never rejects. */
  async close({ id }: Pick<VmDefinition, 'id'>): Promise<void> {
    const opened = this.#opened.get(id)
    if (opened) await (opened.closing ??= this.#close(id, opened))
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await Promise.all([...this.#opened.keys()].map((id) => this.close({ id })))
  }

  #unused(vm: VmDefinition, opened: Opened, lingerMs: number): void {
    if (opened.closing) return opened.onUnused?.()
    const at = this.#clock.now() + lingerMs
    opened.cancelLinger = this.#clock.schedule(at, () => void this.close(vm))
  }

  async #close(id: string, opened: Opened): Promise<void> {
    opened.cancelLinger?.()
    if (opened.userCount > 0) await new Promise<void>((resolve) => (opened.onUnused = resolve))
    // The users got the error of a failed open, and what was to be durable has been flushed.
    await opened.disk.then((disk) => disk?.[Symbol.asyncDispose]()).catch(() => {})
    this.#opened.delete(id)
  }
}
