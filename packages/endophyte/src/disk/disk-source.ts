import type { BulkChannel, NodeId } from '@mycelium/interface'
import { CHUNK_BYTES_MAX } from '@mycelium/ram'
import { CHUNK_BYTES, chunksOf, groupChunks, readChunks, sumOfChunk } from '@mycelium/storage'
import { DiskHistory, DiskMap, lackingAt, REGION_BYTES, SUM_BYTES } from '@mycelium/storage/core'
import { costOf, type DiskWrite, groupWrites, type SnapshotMark } from '../core/disk/disk-write.ts'
import { type DiskRead, unwrittenReads } from '../core/disk/known-blocks.ts'
import { ALL_EPOCHS, type ResyncOrigin } from '../core/disk/resync.ts'
import { DiskError } from '../errors.ts'
import type { ScrubbedStandby } from './disk-scrub.ts'
import { type PackedCost, PackedSender, type PackingDeps } from './packed-sender.ts'
import type { ServedDisk } from './served-disk.ts'
import { SharedChannel } from './shared-channel.ts'
import { type ChunkReader, sparseReader } from './sparse-reader.ts'
import { StandbyRequests } from './standby-requests.ts'
import {
  blockOffsetsOf,
  decodeDiskMessage,
  type DiskMessage,
  encodeDiskMessage,
  HEAD_BYTES,
} from './wire.ts'

/** A standby starts to get each checkpoint's writes once it lacks at most 64 chunks (4 MiB). */
const REST_CHUNKS_MAX = 64
/**
 * The limit on catch-up rounds. More do not help if the guest writes faster than the channel
 * carries.
 */
const ROUNDS_MAX = 8
/** Fewer writes wait for their checkpoint, where they need no message of their own. */
const AHEAD_BYTES_MIN = 256 * 1_024

interface Follower {
  readonly channel: BulkChannel
  readonly shared: SharedChannel
  /** It is set if the standby accepts packed messages. */
  packed?: PackedSender
  /** True if the standby keeps the progress of its resync. */
  resumes?: boolean
  /** It is set if the standby's disk can be compared after its resync. */
  requests?: StandbyRequests
  /**
   * The tail of the send queue. A chunk that was read must be sent before the guest's later writes.
   */
  last: Promise<unknown>
  /** True until its resync has read the last chunk. */
  isFilling?: boolean
  /** How many of the next checkpoint's writes it was sent before the capture. */
  aheadCount: number
}

/** The guest's writes in one checkpoint, in order. */
export interface DiskEpoch {
  readonly epoch: number
  readonly writes: readonly DiskWrite[]
  readonly snapshots: readonly SnapshotMark[]
  readonly reads: readonly DiskRead[]
  /** True if the guest did not flush, so that no disk needs a sync for this checkpoint. */
  readonly isUnflushed: boolean
}

/**
 * The sending side of disk replication: resyncs standbys and sends them each checkpoint's writes.
 */
export class DiskSource {
  /** Is called after each capture. */
  onCapture: (() => void) | undefined
  readonly #disk: ServedDisk
  readonly #packing: PackingDeps | undefined
  readonly #histories: readonly DiskHistory[]
  /** The writes of this lease, by the attempts at a resync between which they have ended. */
  readonly #attempts: DiskHistory
  /** The standbys that get the writes of each checkpoint. */
  readonly #followers = new Map<NodeId, Follower>()
  /** Resolves when the memory of the latest captured checkpoint is sealed. */
  #sealed = Promise.withResolvers<void>()
  /** True while all writes of this lease are kept for its first checkpoint. */
  #isContinuable = false
  /** The last two checkpoints with a flush. The later one may still be in flight. */
  #flushes: readonly { readonly epoch: number; readonly writtenEpoch: number }[] = []
  /** The last checkpoint with a write. */
  #writtenEpoch = 0

  /** @param histories - the known write histories of the disk. The last is the current lease's. */
  constructor(
    disk: ServedDisk,
    histories: readonly [...DiskHistory[], DiskHistory],
    packing?: PackingDeps,
  ) {
    this.#packing = packing
    this.#disk = disk
    this.#histories = histories
    this.#attempts = new DiskHistory(histories.at(-1)?.fencing ?? 0n, disk.sizeBytes)
    disk.listeners.add(this.#attempts)
    disk.listeners.add({ written: () => (this.#writtenEpoch = this.nextEpoch) })
    this.#sealed.resolve()
  }

  /**
   * Resyncs a standby's disk while the guest runs. Once this resolves, that disk becomes consistent
   * with the next captured checkpoint, and gets all later ones.
   *
   * @param onProgress - is called with the fraction of the chunks that have been compared and sent
   * @returns the channel for memory messages
   */
  async join(channel: BulkChannel, onProgress?: (fraction: number) => void): Promise<BulkChannel> {
    const disk = this.#disk
    const follower = followerOn(channel, disk.sizeBytes)
    const lacking = new DiskMap(disk.sizeBytes, CHUNK_BYTES)
    const listener = {
      written: (offset: number, length: number): void => lacking.add(offset, length),
    }
    disk.listeners.add(listener)
    try {
      await this.#compare(follower, await this.#agree(follower), onProgress)
      for (let round = 0; round < ROUNDS_MAX && lacking.count > REST_CHUNKS_MAX; round++) {
        await this.#fill(follower, lacking)
      }
      follower.isFilling = true
      this.#follow(follower)
      // Later writes are part of a checkpoint that the standby gets. Writes already in flight may
      // be part of none, so wait for them.
      await disk.idle()
      disk.listeners.delete(listener)
      await this.#fill(follower, lacking)
      follower.isFilling = false
      // The data just sent may be newer than a checkpoint that is captured but not yet sealed. The
      // memory must not join with that checkpoint.
      await this.#sealed.promise
    } catch (error) {
      this.#leave(follower)
      throw error
    } finally {
      disk.listeners.delete(listener)
    }
    return follower.shared.memory
  }

  /** Keeps all writes for standbys that {@link continue}. Call it before the guest runs. */
  beginContinuation(): void {
    this.#isContinuable = true
    this.#disk.isLogging = true
  }

  /**
   * Like {@link join}, for a standby whose disk equals the one with which this lease began. That
   * disk stays consistent throughout. Rejects if it differs, or after {@link endContinuation}.
   */
  async continue(channel: BulkChannel): Promise<BulkChannel> {
    const follower = followerOn(channel, this.#disk.sizeBytes)
    const origin = await this.#offer(follower)
    const past = this.#histories.at(-2)
    if (!past || origin?.fencing !== past.fencing || origin.epoch !== past.epoch) {
      throw new DiskError('it lacks the checkpoint with which the guest moved here')
    }
    await channel.send(encodeDiskMessage({ type: 'continue' }))
    if (!this.#isContinuable) throw new DiskError('it is too late for the first checkpoint')
    this.#follow(follower)
    return follower.shared.memory
  }

  /** Lets no further standby {@link continue}. Call it before the first capture. */
  endContinuation(): void {
    this.#isContinuable = false
    this.#endUnusedLog()
  }

  /**
   * Returns the writes since the last call as a new checkpoint. The guest must be paused.
   *
   * @param isFinal - true if the guest ends with it, so that it counts as a flush
   */
  capture(isFinal = false): DiskEpoch {
    this.#sealed = Promise.withResolvers()
    const epoch = this.nextEpoch
    this.#histories.at(-1)?.complete(epoch)
    const disk = this.#disk
    const isUnflushed = !disk.captureFlush(isFinal)
    const writtenEpoch = this.#writtenEpoch
    if (!isUnflushed) this.#flushes = [...this.#flushes.slice(-1), { epoch, writtenEpoch }]
    const [reads, snapshots] = [disk.captureReads(), disk.captureSnapshots()]
    disk.isDigesting = this.#senders.some(({ refersToBlocks }) => refersToBlocks)
    this.onCapture?.()
    return { epoch, isUnflushed, reads, snapshots, writes: disk.capture() }
  }

  /**
   * Returns a checkpoint that is durable on the standbys which have acknowledged `epoch`, and here
   * unless the disk is {@link unsettled}. It is one with a write, since a standby stores no other.
   */
  durableAt(epoch: number): number {
    return this.#flushes.findLast((flush) => flush.epoch <= epoch)?.writtenEpoch ?? 0
  }

  /** Sends a checkpoint's writes to all followers. Its memory must be sent after this resolves. */
  async send(captured: DiskEpoch): Promise<void> {
    const { writes, reads, isUnflushed } = captured
    const unwritten = unwrittenReads(reads, writes)
    for (const sender of this.#senders) sender.setReads(unwritten)
    if (writes.length === 0 && isUnflushed) return
    const sent = [...this.#followers.values()].map((follower) => {
      const sending = this.#sendRest(follower, captured)
      follower.aheadCount = 0
      return sending
    })
    await Promise.all(sent)
  }

  /**
   * Sends the next checkpoint's writes so far, so that the link is not idle while the standbys
   * apply the last one and the next is captured. Call it only once the last one's memory is sent,
   * because a standby that joins with that one stores all writes that come before it.
   */
  sendAhead(bytesMin: number = AHEAD_BYTES_MIN): void {
    const writes = this.#disk.recorded
    if (writes.reduce((sum, write) => sum + costOf(write), 0) < bytesMin) return
    const part = { epoch: this.nextEpoch, writes, snapshots: [], isUnflushed: true }
    for (const follower of this.#followers.values()) {
      // These writes may not have ended, so a resync could read older bytes and send them later.
      if (follower.isFilling) continue
      follower.packed?.beginAhead()
      void this.#sendRest(follower, part)
      follower.aheadCount = writes.length
    }
  }

  /** Reports that the memory of the latest capture is sealed, or never will be. */
  sealed(): void {
    this.#sealed.resolve()
  }

  /**
   * Sets whether packed messages are compressed. Returns false, and compresses none, if a standby
   * gets plain messages. The memory's own compression then has to serve all.
   */
  compress(isOn: boolean): boolean {
    const senders = this.#senders
    const arePacked = senders.length > 0 && senders.length === this.#followers.size
    for (const { packer } of senders) packer.isCompressing = isOn && arePacked
    return arePacked
  }

  /** Returns what the checkpoint that has just arrived has cost each standby that unpacks. */
  arrived(lagMs: number): readonly PackedCost[] {
    return this.#senders.map((sender) => sender.arrived(lagMs))
  }

  /** Returns a standby for a comparison, unless it is away or of a version that cannot do one. */
  toScrub(node: NodeId): ScrubbedStandby | undefined {
    const { requests, channel } = this.#followers.get(node) ?? {}
    if (!requests || !channel) return undefined
    const resync = (regions: DiskMap): void => {
      // The standby never gets the checkpoint in which these count as written.
      for (const history of [this.#histories.at(-1), this.#attempts])
        for (const region of regions) history?.written(region * REGION_BYTES, 1)
      this.#followers.get(node)?.channel.abort(new DiskError('its disk differs, and is resynced'))
    }
    return { node, ask: (request) => requests.ask(request), resync }
  }

  /** See {@link ServedDisk.unsettled}. */
  get unsettled(): Promise<void> | undefined {
    return this.#disk.unsettled
  }

  get #senders(): readonly PackedSender[] {
    return [...this.#followers.values()].flatMap(({ packed }) => packed ?? [])
  }

  /** The number of the next checkpoint. */
  get nextEpoch(): number {
    return (this.#histories.at(-1)?.epoch ?? 0) + 1
  }

  /** Sends what a follower lacks of these writes. Never rejects. */
  #sendRest(follower: Follower, part: Omit<DiskEpoch, 'reads'>): Promise<void> {
    const messages = messagesOf(part, follower.aheadCount, this.#disk.blockBytes)
    return this.#inTurn(follower, async () => {
      for (const message of messages) await sendTo(follower, message)
    }).catch(() => this.#leave(follower))
  }

  #follow(follower: Follower): void {
    const { channel } = follower
    this.#followers.set(channel.remote, follower)
    channel.addEventListener('closed', () => this.#leave(follower))
    this.#disk.isLogging = true
  }

  #leave(follower: Follower): void {
    const { remote } = follower.channel
    // Memory replication must not continue without the disk.
    follower.channel.abort(new DiskError(`the disk of ${remote} is no longer replicated`))
    if (this.#followers.get(remote) !== follower) return
    this.#followers.delete(remote)
    this.#endUnusedLog()
  }

  #endUnusedLog(): void {
    if (this.#followers.size > 0 || this.#isContinuable) return
    this.#disk.isLogging = this.#disk.isDigesting = false
    this.#disk.captureReads()
    this.#disk.captureSnapshots()
    this.#disk.capture()
  }

  #inTurn<T>(follower: Follower, work: () => Promise<T>): Promise<T> {
    const result = follower.last.then(work)
    follower.last = result.catch(() => {})
    return result
  }

  /** Offers the disk to a standby, and returns what that has, if it is usable. */
  async #offer(follower: Follower): Promise<ResyncOrigin | undefined> {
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
    const origin = await this.#offer(follower)
    const regions =
      (origin && this.#lackingAt(origin)) ?? DiskMap.full(this.#disk.sizeBytes, REGION_BYTES)
    const attempt = this.#attempts.epoch + 1
    this.#attempts.complete(attempt)
    const start = { epoch: this.nextEpoch - 1, ...(follower.resumes && { attempt }) }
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

  async #compare(
    follower: Follower,
    regions: DiskMap,
    onProgress?: (fraction: number) => void,
  ): Promise<void> {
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

  async #fill(follower: Follower, lacking: DiskMap): Promise<void> {
    for (const chunks of groupChunks(lacking.drain())) await this.#sendChunks(follower, chunks)
  }

  /** @param sums - the standby's checksums. Chunks that match them are not sent. */
  async #sendChunks(
    follower: Follower,
    chunks: readonly number[],
    sums?: Uint8Array,
    read: ChunkReader = (all) => readChunks(this.#disk.aside, all),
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

function followerOn(channel: BulkChannel, sizeBytes: number): Follower {
  const take = async (bytes: Uint8Array): Promise<void> => {
    const message = decodeDiskMessage(bytes, sizeBytes)
    if (message.type === 'report' && follower.packed) return follower.packed.reported(message)
    if (follower.requests?.answered(message)) return
    throw new DiskError('unexpected disk message from a standby after its resync')
  }
  const shared = new SharedChannel(channel, { take, mayDelayAcknowledgments: true })
  const follower: Follower = { channel, shared, last: Promise.resolve(), aheadCount: 0 }
  return follower
}

/** Returns the messages for a checkpoint's writes after the first `done`, and its snapshots. */
function messagesOf(
  { epoch, writes, snapshots, isUnflushed }: Omit<DiskEpoch, 'reads'>,
  done: number,
  blockBytes: number,
): readonly DiskMessage[] {
  const messages: DiskMessage[] = []
  // A flush without writes still covers the earlier ones.
  if (writes.length === done && !isUnflushed) messages.push({ type: 'writes', epoch, writes: [] })
  const limits = { bytesMax: CHUNK_BYTES_MAX - HEAD_BYTES, blockBytes }
  for (const { name, writeCount } of [...snapshots, { name: '', writeCount: writes.length }]) {
    for (const group of groupWrites(writes.slice(done, (done = writeCount)), limits))
      messages.push({ type: 'writes', epoch, writes: group, isUnflushed })
    if (name !== '') messages.push({ type: 'snapshot', epoch, name })
  }
  return messages
}

/** Sends a part of a checkpoint. It is encoded only now, so that the link need not wait for all. */
async function sendTo({ channel, packed }: Follower, message: DiskMessage): Promise<void> {
  const blockOffsets = message.type === 'writes' ? blockOffsetsOf(message.writes) : []
  const bytes = encodeDiskMessage(message)
  // The channel need not copy the bytes, and the garbage collector need not find them.
  const onReleased = (): void => void (bytes.buffer as ArrayBuffer).transfer(0)
  await (packed?.packer ?? channel).send(bytes, { blockOffsets, onReleased })
}
