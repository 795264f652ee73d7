import { CHUNK_BYTES_MAX } from '@mycelium/ram'
import { CHUNK_BYTES, chunksOf, groupChunks, readChunks, sumOfChunk } from '@mycelium/storage'
import { DiskHistory, DiskMap, lackingAt, REGION_BYTES, SUM_BYTES } from '@mycelium/storage/core'
import { ALL_EPOCHS, type ResyncOrigin } from '../core/disk/resync.ts'
import { DiskError } from '../errors.ts'
import { PackedSender, type PackingDeps } from './packed-sender.ts'
import type { ServedDisk } from './served-disk.ts'
import { type ChunkReader, sparseReader } from './sparse-reader.ts'
import { StandbyRequests } from './standby-requests.ts'
import { decodeDiskMessage, encodeDiskMessage } from './wire.ts'
import type { Follower } from './disk-follower.ts'

/** The active host's side of a resync: finds what a standby's disk lacks, and sends that. */
export class ResyncSender {
  readonly #disk: ServedDisk
  readonly #histories: readonly DiskHistory[]
  readonly #packing: PackingDeps | undefined
  /** The writes of this lease, by the attempts at a resync between which they have ended. */
  readonly #attempts: DiskHistory

  /** See `DiskSource` for the arguments. */
  constructor(disk: ServedDisk, histories: readonly DiskHistory[], packing?: PackingDeps) {
    this.#disk = disk
    this.#histories = histories
    this.#packing = packing
    this.#attempts = new DiskHistory(histories.at(-1)?.fencing ?? 0n, disk.sizeBytes)
    disk.listeners.add(this.#attempts)
  }

  /** Makes the next resync of a standby that is about to be dropped compare these regions. */
  markDiffering(regions: DiskMap): void {
    // The standby never gets the checkpoint in which these count as written.
    for (const history of [this.#histories.at(-1), this.#attempts])
      for (const region of regions) history?.written(region * REGION_BYTES, 1)
  }

  /** Offers the disk to a standby, and returns what that has, if it is usable. */
  async offer(follower: Follower): Promise<ResyncOrigin | undefined> {
    const { shared, channel } = follower
    const { sizeBytes } = this.#disk
    const current = this.#histories.at(-1)
    const ends = this.#histories.map((history) => ({
      fencing: history.fencing,
      epoch: history === current ? ALL_EPOCHS : history.epoch,
    }))
    // A packed message may be a little longer than its original.
    const packing = channel.messageBytesMax >= 2 * CHUNK_BYTES_MAX ? this.#packing : undefined
    const abilities = { packs: !!packing, resumes: true }
    await channel.send(encodeDiskMessage({ type: 'offer', sizeBytes, ends, ...abilities }))
    const message = decodeDiskMessage(await shared.next(), sizeBytes)
    if (message.type !== 'origin') throw new DiskError('the standby did not describe its disk')
    follower.resumes = message.resumes === true
    if (message.scrubs) follower.requests = new StandbyRequests(channel)
    if (packing && message.packs) {
      follower.packed = new PackedSender(packing, channel)
      shared.sendMemory = follower.packed.sendMemory
    }
    return message.origin
  }

  /** Negotiates with the standby, and returns the regions in which its disk may differ. */
  async #agree(follower: Follower): Promise<DiskMap> {
    const origin = await this.offer(follower)
    const regions =
      (origin && this.#lackingAt(origin)) ?? DiskMap.full(this.#disk.sizeBytes, REGION_BYTES)
    const attempt = this.#attempts.epoch + 1
    this.#attempts.complete(attempt)
    const start = {
      epoch: this.#histories.at(-1)?.epoch ?? 0,
      ...(follower.resumes && { attempt }),
    }
    await follower.channel.send(encodeDiskMessage({ type: 'compare', regions, ...start }))
    return regions
  }

  #lackingAt(origin: ResyncOrigin): DiskMap | undefined {
    const [attempts, { fencing, attempt }] = [this.#attempts, origin]
    if (attempt === undefined || fencing !== attempts.fencing)
      return lackingAt(origin, this.#histories)
    return attempt > attempts.epoch
      ? undefined
      : lackingAt({ ...origin, epoch: attempt }, [attempts])
  }

  /** Sends the chunks that differ by the standby's checksums. See `DiskSource.join`. */
  async compare(follower: Follower, onProgress?: (fraction: number) => void): Promise<void> {
    const regions = await this.#agree(follower)
    const { sizeBytes } = this.#disk
    // The last region of the disk may be short.
    const cutBytes = regions.has(regions.partsMax - 1)
      ? regions.partsMax * REGION_BYTES - sizeBytes
      : 0
    const count = Math.ceil((regions.count * REGION_BYTES - cutBytes) / CHUNK_BYTES)
    // Writes that happen during the comparison are sent afterwards.
    const read = sparseReader(this.#disk.aside)
    const regionsIn = (chunks: number): number =>
      chunks === count ? regions.count : Math.floor((chunks * CHUNK_BYTES) / REGION_BYTES)
    let first = 0
    for (const chunks of groupChunks(chunksOf(regions, sizeBytes))) {
      const message = decodeDiskMessage(await follower.shared.next(), sizeBytes)
      const isNext = message.type === 'sums' && message.first === first
      if (!isNext || message.sums.length !== chunks.length * SUM_BYTES) {
        throw new DiskError('the standby sent checksums for the wrong chunks')
      }
      await this.#sendChunks(follower, chunks, message.sums, read)
      const [before, done] = [regionsIn(first), regionsIn((first += chunks.length))]
      if (follower.resumes && done > before)
        await follower.channel.send(encodeDiskMessage({ type: 'compared', count: done }))
      onProgress?.(first / count)
    }
  }

  /** Sends the chunks in `lacking`, and empties it. */
  async fill(follower: Follower, lacking: DiskMap): Promise<void> {
    for (const chunks of groupChunks(lacking.drain())) await this.#sendChunks(follower, chunks)
  }

  /** @param sums - the standby's checksums. Chunks that match them are not sent. */
  async #sendChunks(
    follower: Follower,
    chunks: readonly number[],
    sums?: Uint8Array,
    read: ChunkReader = (all) => readChunks(this.#disk.aside, all),
  ): Promise<void> {
    await follower.queue.run(async () => {
      const found = await read(chunks)
      const writes = found.filter((write, index) => {
        const known = sums?.subarray(index * SUM_BYTES, (index + 1) * SUM_BYTES)
        return known === undefined || Buffer.compare(known, sumOfChunk(write)) !== 0
      })
      if (writes.length === 0) return
      await follower.channel.send(encodeDiskMessage({ type: 'writes', epoch: 0, writes }))
    })
  }
}
