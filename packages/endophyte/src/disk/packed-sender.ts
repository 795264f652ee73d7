import type { BulkChannel, Clock, MonotonicMs } from '@mycelium/interface'
import { createPacker, PAGE_BYTES, type Packer, type Region } from '@mycelium/ram'
import { type DiskRead, ReferenceChoice } from '../core/disk/known-blocks.ts'
import type { StandbyWork } from './wire.ts'

/** What packing needs of a host. */
export interface PackingDeps {
  /** The guest's memory. */
  readonly region: Region
  readonly clock: Clock
}

/** What one checkpoint has cost a standby that unpacks. */
export interface PackedCost extends StandbyWork {
  /** The bytes on the link since its capture. */
  readonly bytes: number
  /** How many more bytes the messages about memory had before packing. */
  readonly savedBytes: number
}

/** A standby reports nothing about a checkpoint that it has handled quickly. */
const NO_WORK: StandbyWork = { busyMs: 0, diskMs: 0, readMs: 0, readBytes: 0 }

/** Sends memory and disk writes to one standby, without the bytes that it has already. */
export class PackedSender {
  readonly packer: Packer
  readonly #clock: Clock
  readonly #choice = new ReferenceChoice()
  #work = NO_WORK
  #countedBytes = 0
  #savedBytes = 0
  /** The count of sent bytes at which the next checkpoint began, if it began ahead. */
  #aheadFrom: number | undefined
  /** If the checkpoint in flight began ahead, when the one before it arrived. */
  #aheadSince: MonotonicMs | undefined

  constructor(deps: PackingDeps, channel: BulkChannel) {
    this.#clock = deps.clock
    this.packer = createPacker({ ...deps, channel })
    channel.addEventListener('closed', () => this.packer[Symbol.dispose]())
  }

  get refersToBlocks(): boolean {
    return this.#choice.refersToBlocks(this.#clock.now())
  }

  /** Names the reads that the pages of the next checkpoint may refer to. */
  setReads(reads: readonly DiskRead[]): void {
    if (!this.refersToBlocks) return
    this.packer.setBlocks(
      reads.map(({ offset, digests }) => ({ first: offset / PAGE_BYTES, digests })),
    )
  }

  /** Sends a message of the memory's primary. */
  readonly sendMemory: BulkChannel['send'] = async (message, options = {}) => {
    const { priority: _, ...taken } = options
    const bytes = message instanceof Uint8Array ? message : Buffer.concat([...message])
    const [{ length }, before] = [bytes, this.packer.sentBytes]
    await this.packer.send(bytes, taken)
    this.#savedBytes += Math.max(0, length - (this.packer.sentBytes - before))
  }

  /** Notes that the messages from now on belong to the checkpoint after the one in flight. */
  beginAhead(): void {
    this.#aheadFrom = this.packer.sentBytes
  }

  reported(work: StandbyWork): void {
    this.#work = work
  }

  /** Returns the cost of the checkpoint that has just arrived after `lagMs`. */
  arrived(lagMs: number): PackedCost {
    const now = this.#clock.now()
    const end = this.#aheadFrom ?? this.packer.sentBytes
    // What went ahead has used the link before the capture too.
    const usedMs = Math.max(lagMs, now - (this.#aheadSince ?? now))
    const bytes = (end - this.#countedBytes) * (usedMs > lagMs ? lagMs / usedMs : 1)
    const cost = { ...this.#work, bytes, savedBytes: this.#savedBytes }
    const read = { bytes: cost.readBytes, ms: cost.readMs }
    this.#choice.arrived({ bytes, ms: lagMs }, read, now)
    this.#countedBytes = end
    this.#aheadSince = this.#aheadFrom === undefined ? undefined : now
    this.#aheadFrom = undefined
    this.#savedBytes = 0
    this.#work = NO_WORK
    return cost
  }
}
