import type { BlockVolume, Clock, NodeId } from '@mycelium/interface'
import { messageOf } from '@mycelium/interface/errors'
import { pause, unlessAborted } from '@mycelium/interface/system'
import { CHUNK_BYTES, groupChunks } from '@mycelium/storage'
import { DiskMap, REGION_BYTES, SUM_BYTES } from '@mycelium/storage/core'
import { DiskError } from '../errors.ts'
import { chunkSummer, isCorrupt, isDamaged, isEmpty } from './chunk-sums.ts'
import type { ReadableVolume } from './sparse-reader.ts'
import type { DiskMessage, ScrubRequest } from './wire.ts'

/**
 * The most data that each host reads and hashes in a second. That takes a tenth of a core, and a
 * quarter of a hard disk. 500 GB take a little over four hours.
 */
const SCRUB_BYTES_PER_SECOND: number = 32 * 2 ** 20
/** The most chunks in one request. A standby answers with so many only if they are empty. */
export const CHECK_CHUNKS_MAX = 1_024
/** How often a chunk is compared that the guest keeps writing. */
const PASSES_MAX = 3
const POLL_MS = 50

/** What a comparison of a guest's disks has found. */
export interface DiskScrubResult {
  /** The standbys that were compared completely. */
  readonly standbys: readonly NodeId[]
  /** The standbys whose disks differed or were damaged. Each is resynced. */
  readonly differing: readonly NodeId[]
  readonly differingBytes: number
  /** The blocks that failed their checksums on the active host, and were fetched from a standby. */
  readonly repairedBytes: number
  /** The bytes that failed their checksums on the active host, and that no standby could supply. */
  readonly lostBytes: number
  /** Why the comparison has ended early. The other fields say what it had found by then. */
  readonly failure?: string
}

/** A standby whose disk can be compared. */
export interface ScrubbedStandby {
  readonly node: NodeId
  /** Resolves with its response. Rejects if its channel ends. */
  ask(request: ScrubRequest): Promise<DiskMessage>
  /** Disconnects it, and has its next resync compare these regions. */
  resync(regions: DiskMap): void
}

export interface DiskScrubDeps {
  readonly clock: Clock
  /** The disk without its policy, so that a damaged block causes no takeover. */
  readonly volume: ReadableVolume & Pick<BlockVolume, 'blockBytes' | 'write' | 'flush'>
  /** Requests a checkpoint. The result returns true once all standbys in sync have applied it. */
  checkpoint(): () => boolean
  readonly signal: AbortSignal
}

/**
 * Compares the disk of a running guest with those of its standbys. The active host's data is
 * right, unless a block fails its own checksum.
 *
 * A standby's disk lags behind by a checkpoint. So a pass begins with one, and a difference counts
 * only in a chunk that the guest has not written since before that checkpoint.
 */
export class DiskScrub {
  readonly #deps: DiskScrubDeps
  /** The chunks that the guest has begun to write during this pass. */
  #written: DiskMap
  #repairedBytes = 0
  #lostBytes = 0
  /** The regions with a block that could not be repaired. A resync could not read them. */
  #lost: DiskMap

  constructor(deps: DiskScrubDeps) {
    this.#deps = deps
    this.#written = new DiskMap(deps.volume.sizeBytes, CHUNK_BYTES)
    this.#lost = new DiskMap(deps.volume.sizeBytes, REGION_BYTES)
  }

  /** Call it before each write of the guest. */
  written(offset: number, length: number): void {
    this.#written.add(offset, length)
  }

  /** Compares one standby after the other, and resyncs each that differs. Never rejects. */
  async run(standbys: readonly ScrubbedStandby[]): Promise<DiskScrubResult> {
    const { sizeBytes } = this.#deps.volume
    const found = { standbys: [] as NodeId[], differing: [] as NodeId[], differingBytes: 0 }
    let failure: string | undefined
    for (const standby of standbys) {
      const differing = new DiskMap(sizeBytes, CHUNK_BYTES)
      try {
        await this.#compare(standby, differing)
        found.standbys.push(standby.node)
      } catch (error) {
        failure ??= `${standby.node} was not compared: ${messageOf(error)}`
      }
      if (differing.count === 0) continue
      found.differing.push(standby.node)
      found.differingBytes += differing.count * CHUNK_BYTES
      this.#resync(standby, differing)
    }
    const [repairedBytes, lostBytes] = [this.#repairedBytes, this.#lostBytes]
    return { ...found, repairedBytes, lostBytes, ...(failure !== undefined && { failure }) }
  }

  #resync(standby: ScrubbedStandby, differing: DiskMap): void {
    const regions = new DiskMap(this.#deps.volume.sizeBytes, REGION_BYTES)
    for (const chunk of differing) {
      if (!this.#lost.covers(chunk * CHUNK_BYTES, 1)) regions.add(chunk * CHUNK_BYTES, 1)
    }
    if (regions.count > 0) standby.resync(regions)
  }

  async #compare(standby: ScrubbedStandby, differing: DiskMap): Promise<void> {
    const { clock, volume, signal, checkpoint } = this.#deps
    const { sizeBytes } = volume
    // What an earlier standby could not supply is found again.
    this.#lostBytes = 0
    this.#lost = new DiskMap(sizeBytes, REGION_BYTES)
    let chunks = DiskMap.full(sizeBytes, CHUNK_BYTES)
    for (let pass = 0; pass < PASSES_MAX && chunks.count > 0; pass++) {
      const again = new DiskMap(sizeBytes, CHUNK_BYTES)
      this.#written = new DiskMap(sizeBytes, CHUNK_BYTES)
      // The request fails if the standby has left, after which no checkpoint may come.
      for (const isApplied = checkpoint(); !isApplied(); await pause(POLL_MS, signal, clock)) {
        await this.#ask(standby, { type: 'check', first: 0, count: 0 })
      }
      for await (const chunk of this.#mismatches(standby, chunks)) {
        const map = this.#written.has(chunk) ? again : differing
        map.add(chunk * CHUNK_BYTES, 1)
      }
      chunks = again
    }
  }

  /** Yields the chunks whose checksums differ, after it has repaired what it can here. */
  async *#mismatches(standby: ScrubbedStandby, chunks: DiskMap): AsyncGenerator<number> {
    const { clock, volume, signal } = this.#deps
    for (let first = 0; first < chunks.partsMax;) {
      let count = 0
      while (count < CHECK_CHUNKS_MAX && chunks.has(first + count)) count++
      if (count === 0) {
        first++
        continue
      }
      const theirs = await this.#sumsAt(standby, first, count)
      const sumsOf = chunkSummer(volume, isCorrupt)
      for (const group of groupChunks(theirs.keys())) {
        const sums = await sumsOf(group)
        for (const [index, chunk] of group.entries()) {
          let own = sums[index]
          if (own && isDamaged(own)) own = await this.#repair(standby, chunk)
          if (own && !theirs.get(chunk)?.equals(own)) yield chunk
        }
        const isRead = !sums.every(isEmpty) || group.some((one) => !isEmpty(theirs.get(one)))
        const ms = (1_000 * group.length * CHUNK_BYTES) / SCRUB_BYTES_PER_SECOND
        if (isRead) await pause(ms, signal, clock)
      }
      first += theirs.size
    }
  }

  /** Returns the standby's checksums of some chunks from `first` on. */
  async #sumsAt(standby: ScrubbedStandby, first: number, count: number) {
    const response = await this.#ask(standby, { type: 'check', first, count })
    const sums = response.type === 'sums' && response.first === first ? response.sums : []
    const length = sums.length / SUM_BYTES
    if (length === 0 || length > count) throw new DiskError('it sent the wrong checksums')
    const all = Buffer.from(sums)
    const sumAt = (at: number): Buffer => all.subarray(at * SUM_BYTES, (at + 1) * SUM_BYTES)
    return new Map(Array.from({ length }, (_, at) => [first + at, sumAt(at)]))
  }

  /**
   * Replaces the blocks of a chunk that fail their checksums with the standby's.
   * @returns the chunk's checksum afterwards, or undefined if a block is lost
   */
  async #repair(standby: ScrubbedStandby, chunk: number): Promise<Uint8Array | undefined> {
    const { volume } = this.#deps
    const length = volume.blockBytes
    const end = Math.min((chunk + 1) * CHUNK_BYTES, volume.sizeBytes)
    let lostBytes = 0
    for (let offset = chunk * CHUNK_BYTES; offset < end; offset += length) {
      if (await this.#isIntact(offset)) continue
      const response = await this.#ask(standby, { type: 'fetch', offset })
      const [block] = response.type === 'writes' ? response.writes : []
      // The standby's block may be outdated. No write can begin between this check and the repair.
      if (this.#written.has(chunk)) return new Uint8Array()
      if (block?.offset === offset && block.bytes?.length === length) {
        await volume.write(offset, block.bytes)
        this.#repairedBytes += length
      } else lostBytes += length
    }
    await volume.flush()
    if (lostBytes === 0) return (await chunkSummer(volume, isCorrupt)([chunk]))[0]
    this.#lostBytes += lostBytes
    this.#lost.add(chunk * CHUNK_BYTES, 1)
    return undefined
  }

  async #isIntact(offset: number): Promise<boolean> {
    const { volume } = this.#deps
    try {
      await volume.read(offset, new Uint8Array(volume.blockBytes))
      return true
    } catch (error) {
      if (isCorrupt(error)) return false
      throw error
    }
  }

  async #ask(standby: ScrubbedStandby, request: ScrubRequest): Promise<DiskMessage> {
    const { signal } = this.#deps
    signal.throwIfAborted()
    return await unlessAborted(standby.ask(request), signal)
  }
}
