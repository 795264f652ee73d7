/**
 * The state machine of a standby's disk, without I/O.
 *
 * A standby takes over only if its memory and disk are of the same checkpoint. So the writes of a
 * checkpoint are buffered until its memory is applied, and then go to the disk atomically: see
 * `write-back.ts`. During a resync the disk is inconsistent and writes are applied at once. It
 * becomes consistent again with the first checkpoint whose memory is complete.
 */
import type { FencingEpoch } from '@mycelium/interface'
import { DiskError } from '../../errors.ts'
import { costOf, type DiskWrite, type SnapshotMark } from './disk-write.ts'
import type { ResyncOrigin } from './resync.ts'

export type DiskReplicaInput =
  /** An active host starts a resync under this fencing epoch. `start` says what it compares. */
  | { readonly type: 'offered'; readonly fencing: FencingEpoch; readonly start?: ResyncOrigin }
  /** The first `count` of those regions have got all their resync data. */
  | { readonly type: 'compared'; readonly count: number }
  /** An active host goes on from the last applied checkpoint, under this fencing epoch. */
  | { readonly type: 'continued'; readonly fencing: FencingEpoch }
  /** A batch of resync data. */
  | { readonly type: 'fill'; readonly writes: readonly DiskWrite[] }
  /** The next batch of the guest's writes in a checkpoint (1, 2, ...). */
  | {
      readonly type: 'epoch'
      readonly epoch: number
      readonly writes: readonly DiskWrite[]
      /** True if the local memory is a complete checkpoint. */
      readonly isMemoryWhole: boolean
      /** True if the guest did not flush in this checkpoint. */
      readonly isUnflushed?: boolean
    }
  /** The active host took a snapshot after the writes that have arrived so far. */
  | { readonly type: 'snapshot'; readonly epoch: number; readonly name: string }
  /** The memory of checkpoint `epoch` was applied. */
  | { readonly type: 'applied'; readonly epoch: number }
  /** This standby takes over. */
  | { readonly type: 'promoted' }
  /** An effect failed, so the content of the disk is unknown. */
  | { readonly type: 'failed' }

export type DiskReplicaEffect =
  /** Durably mark the disk as inconsistent. Without `start`, it starts from its last checkpoint. */
  | { readonly type: 'open'; readonly start?: ResyncOrigin | undefined }
  /** Remember this progress of the resync. */
  | { readonly type: 'compared'; readonly count: number }
  /** Write directly to the disk. */
  | { readonly type: 'write'; readonly writes: readonly DiskWrite[] }
  /** Write everything of this checkpoint atomically, and durably unless it `isUnflushed`. */
  | {
      readonly type: 'commit'
      readonly epoch: number
      readonly writes: readonly DiskWrite[]
      readonly snapshots: readonly SnapshotMark[]
      readonly isUnflushed: boolean
    }
  /** Durably mark the disk as the start of this lease. It stays consistent throughout. */
  | { readonly type: 'rebase'; readonly fencing: FencingEpoch }
  /** Flush, and durably mark the disk as consistent at the end of this checkpoint. */
  | { readonly type: 'close'; readonly fencing: FencingEpoch; readonly epoch: number }

/** The limit on buffered writes. An active host allows far less in one checkpoint. */
export const WAITING_BYTES_MAX: number = 2 ** 30

interface Batch {
  readonly epoch: number
  readonly writes: readonly DiskWrite[]
  /** The snapshot that follows these writes. */
  readonly snapshot?: string
  readonly isUnflushed?: boolean
}

export class DiskReplicaCore {
  /** The fencing epoch of the active host whose writes arrive. */
  #fencing: FencingEpoch | undefined
  #isWhole: boolean
  #waiting: Batch[] = []
  #waitingBytes = 0

  /** @param isWhole - true if the disk matches the memory from the start */
  constructor(isWhole = false) {
    this.#isWhole = isWhole
  }

  /** True if the disk is consistent. It then matches the memory, if that is complete. */
  get isWhole(): boolean {
    return this.#isWhole
  }

  /** @throws {DiskError} `ERR_ENDOPHYTE_DISK` */
  step(input: DiskReplicaInput): DiskReplicaEffect[] {
    switch (input.type) {
      case 'offered':
        this.#reset(input.fencing)
        return [{ type: 'open', start: input.start }]
      case 'continued':
        if (!this.#isWhole) throw new DiskError('this disk holds no checkpoint to continue from')
        this.#fencing = input.fencing
        // Buffered writes belong to a checkpoint that the new active host does not have.
        this.#take(Infinity)
        return [{ type: 'rebase', fencing: input.fencing }]
      case 'fill':
      case 'compared':
        if (this.#fencing === undefined) throw new DiskError('resync data arrived before an offer')
        if (this.#isWhole) throw new DiskError('resync data arrived after the resync')
        return [input.type === 'fill' ? { type: 'write', writes: input.writes } : input]
      case 'epoch':
        return this.#epoch(input)
      case 'snapshot':
        // A disk that is being resynced would give the snapshot other content.
        if (this.#isWhole)
          this.#waiting.push({ epoch: input.epoch, writes: [], snapshot: input.name })
        return []
      case 'applied':
        return this.#applied(input.epoch)
      case 'promoted':
        // Buffered writes belong to a checkpoint that never arrived completely.
        this.#take(Infinity)
        return []
      case 'failed':
        this.#reset(undefined)
        return []
    }
  }

  #reset(fencing: FencingEpoch | undefined): void {
    this.#fencing = fencing
    this.#isWhole = false
    this.#take(Infinity)
  }

  #epoch({
    epoch,
    writes,
    isMemoryWhole,
    isUnflushed = false,
  }: Extract<DiskReplicaInput, { type: 'epoch' }>): DiskReplicaEffect[] {
    if (this.#fencing === undefined) throw new DiskError('writes came before the disk was offered')
    this.#waiting.push({ epoch, writes, isUnflushed })
    this.#waitingBytes += writes.reduce((sum, write) => sum + costOf(write), 0)
    if (this.#waitingBytes > WAITING_BYTES_MAX) {
      throw new DiskError(`${this.#waitingBytes} bytes are too many for one checkpoint`)
    }
    if (this.#isWhole && isMemoryWhole) return []
    // This standby cannot take over anyway, and checkpoints arrive in order, so write at once.
    const effects: DiskReplicaEffect[] = this.#isWhole ? [{ type: 'open' }] : []
    this.#isWhole = false
    return [...effects, { type: 'write', writes: this.#take(Infinity) }]
  }

  #applied(epoch: number): DiskReplicaEffect[] {
    const fencing = this.#fencing
    if (fencing === undefined)
      throw new DiskError('this VM has a disk here, but not on its active host')
    const batches = this.#waiting.filter((one) => one.epoch <= epoch)
    const isUnflushed = batches.every((one) => one.isUnflushed === true)
    const writes = this.#take(epoch)
    if (this.#isWhole)
      return [{ type: 'commit', epoch, writes, snapshots: marksIn(batches), isUnflushed }]
    this.#isWhole = true
    return [
      { type: 'write', writes },
      { type: 'close', fencing, epoch },
    ]
  }

  /** Removes and returns the buffered writes of all checkpoints up to `epoch`. */
  #take(epoch: number): readonly DiskWrite[] {
    const taken = this.#waiting.filter((one) => one.epoch <= epoch).flatMap(({ writes }) => writes)
    this.#waiting = this.#waiting.filter((one) => one.epoch > epoch)
    this.#waitingBytes -= taken.reduce((sum, write) => sum + costOf(write), 0)
    return taken
  }
}

function marksIn(batches: readonly Batch[]): SnapshotMark[] {
  let writeCount = 0
  return batches.flatMap(({ writes, snapshot: name }) => {
    writeCount += writes.length
    return name === undefined ? [] : { name, writeCount }
  })
}
