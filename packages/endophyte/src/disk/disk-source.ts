import type { BulkChannel, NodeId } from '@mycelium/interface'
import { CHUNK_BYTES_MAX } from '@mycelium/ram'
import { CHUNK_BYTES, chunksOf, groupChunks, readChunks, sumOfChunk } from '@mycelium/storage'
import {
  type DiskHistory,
  DiskMap,
  lackingAt,
  REGION_BYTES,
  SUM_BYTES,
} from '@mycelium/storage/core'
import { type DiskWrite, groupWrites } from '../core/disk-write.ts'
import { DiskError } from '../errors.ts'
import { ALL_EPOCHS } from './disk-folder.ts'
import type { ServedDisk } from './served-disk.ts'
import { SharedChannel } from './shared-channel.ts'
import { type ChunkReader, sparseReader } from './sparse-reader.ts'
import { decodeDiskMessage, encodeDiskMessage, HEAD_BYTES } from './wire.ts'

/** Chunks that a backup may lack when its disk begins to follow: 4 MiB. */
const REST_CHUNKS_MAX = 64
/** After so many rounds it follows whatever it lacks: more do not help against a guest that writes
 * faster than the channel carries. */
const ROUNDS_MAX = 8

interface Follower {
  readonly channel: BulkChannel
  /** A chunk that was read must be sent before what the guest writes later: one thing at a time. */
  last: Promise<unknown>
}

/** What a guest wrote in one epoch, in order. */
export interface DiskEpoch {
  readonly epoch: number
  readonly writes: readonly DiskWrite[]
}

/** Gives the disk of a guest that runs here to its backups. */
export class DiskSource {
  readonly #disk: ServedDisk
  readonly #histories: readonly DiskHistory[]
  /** They get what the guest writes in each epoch. */
  readonly #followers = new Map<NodeId, Follower>()
  /** Settles when the memory of the epoch that was captured last is sealed. */
  #sealed = Promise.withResolvers<void>()

  /** @param histories - what is known of the disk's writes: the last one is that of this lease */
  constructor(disk: ServedDisk, histories: readonly [...DiskHistory[], DiskHistory]) {
    this.#disk = disk
    this.#histories = histories
    this.#sealed.resolve()
  }

  /**
   * Brings the disk at the other end up to date while the guest runs. When it resolves, that disk
   * is whole with the next epoch that is captured, and gets each from now on.
   *
   * @returns the channel for the memory
   */
  async join(channel: BulkChannel): Promise<BulkChannel> {
    const disk = this.#disk
    const shared = new SharedChannel(channel, () =>
      Promise.reject(new DiskError('a backup whose disk is filled has nothing to say about it')),
    )
    const lacking = new DiskMap(disk.sizeBytes, CHUNK_BYTES)
    const listener = {
      written: (offset: number, length: number): void => lacking.add(offset, length),
    }
    const follower: Follower = { channel, last: Promise.resolve() }
    disk.listeners.add(listener)
    try {
      await this.#compare(shared, follower, await this.#agree(shared, follower))
      for (let round = 0; round < ROUNDS_MAX && lacking.count > REST_CHUNKS_MAX; round++) {
        await this.#fill(follower, lacking)
      }
      this.#follow(follower)
      // Whatever is written from now on is part of an epoch that it gets. What was begun before
      // may be part of none.
      await disk.idle()
      disk.listeners.delete(listener)
      await this.#fill(follower, lacking)
      // What was sent last may be newer than an epoch that is captured and not sealed yet: the
      // memory must not join with that one.
      await this.#sealed.promise
    } catch (error) {
      this.#leave(follower)
      throw error
    } finally {
      disk.listeners.delete(listener)
    }
    return shared.memory
  }

  /** The guest stands still: what it wrote since the last call is part of this epoch. */
  capture(): DiskEpoch {
    this.#sealed = Promise.withResolvers()
    const current = this.#histories.at(-1)
    const epoch = (current?.epoch ?? 0) + 1
    current?.complete(epoch)
    return { epoch, writes: this.#disk.capture() }
  }

  /** Resolves when all who follow are sent what was captured, before the memory of that epoch. */
  async send({ epoch, writes }: DiskEpoch): Promise<void> {
    if (writes.length === 0) return
    const messages: Uint8Array[] = []
    const { blockBytes } = this.#disk
    const limits = { bytesMax: CHUNK_BYTES_MAX - HEAD_BYTES, blockBytes }
    for (const group of groupWrites(writes, limits)) {
      messages.push(encodeDiskMessage({ type: 'writes', epoch, writes: group }))
    }
    const sent = [...this.#followers.values()].map((follower) =>
      this.#inTurn(follower, async () => {
        for (const message of messages) await follower.channel.send(message)
      }).catch(() => this.#leave(follower)),
    )
    await Promise.all(sent)
  }

  /** The memory of what was captured last is sealed, or never will be. */
  sealed(): void {
    this.#sealed.resolve()
  }

  /** See {@link ServedDisk.unsettled}. */
  get unsettled(): Promise<void> | undefined {
    return this.#disk.unsettled
  }

  #follow(follower: Follower): void {
    const { channel } = follower
    this.#followers.set(channel.remote, follower)
    channel.addEventListener('closed', () => this.#leave(follower))
    this.#disk.isLogging = true
  }

  #leave(follower: Follower): void {
    const { remote } = follower.channel
    // Its memory must not go on without its disk.
    follower.channel.abort(new DiskError(`the disk of ${remote} does not follow any more`))
    if (this.#followers.get(remote) !== follower) return
    this.#followers.delete(remote)
    if (this.#followers.size > 0) return
    this.#disk.isLogging = false
    this.#disk.capture()
  }

  #inTurn<T>(follower: Follower, work: () => Promise<T>): Promise<T> {
    const result = follower.last.then(work)
    follower.last = result.catch(() => {})
    return result
  }

  /** @returns the regions in which the disk at the other end may differ */
  async #agree(shared: SharedChannel, { channel }: Follower): Promise<DiskMap> {
    const { sizeBytes } = this.#disk
    const current = this.#histories.at(-1)
    const ends = this.#histories.map((history) => ({
      fencing: history.fencing,
      epoch: history === current ? ALL_EPOCHS : history.epoch,
    }))
    await channel.send(encodeDiskMessage({ type: 'offer', sizeBytes, ends }))
    const message = decodeDiskMessage(await shared.next(), sizeBytes)
    if (message.type !== 'origin') throw new DiskError('the backup did not say what its disk is')
    const regions =
      (message.origin && lackingAt(message.origin, this.#histories)) ??
      DiskMap.full(sizeBytes, REGION_BYTES)
    await channel.send(encodeDiskMessage({ type: 'compare', regions }))
    return regions
  }

  async #compare(shared: SharedChannel, follower: Follower, regions: DiskMap): Promise<void> {
    const { sizeBytes } = this.#disk
    // What the guest writes meanwhile is sent afterwards.
    const read = sparseReader(this.#disk)
    let first = 0
    for (const chunks of groupChunks(chunksOf(regions, sizeBytes))) {
      const message = decodeDiskMessage(await shared.next(), sizeBytes)
      const isNext = message.type === 'sums' && message.first === first
      if (!isNext || message.sums.length !== chunks.length * SUM_BYTES) {
        throw new DiskError('the backup sent other sums than of its next chunks')
      }
      await this.#sendChunks(follower, chunks, message.sums, read)
      first += chunks.length
    }
  }

  async #fill(follower: Follower, lacking: DiskMap): Promise<void> {
    for (const chunks of groupChunks(lacking.drain())) await this.#sendChunks(follower, chunks)
  }

  /** @param sums - of what it has there; nothing is sent of what is here too */
  async #sendChunks(
    follower: Follower,
    chunks: readonly number[],
    sums?: Uint8Array,
    read: ChunkReader = (all) => readChunks(this.#disk, all),
  ): Promise<void> {
    await this.#inTurn(follower, async () => {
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
