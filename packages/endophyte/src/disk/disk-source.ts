import type { BulkChannel, NodeId } from '@mycelium/interface'
import { CHUNK_BYTES } from '@mycelium/storage'
import { type DiskHistory, DiskMap } from '@mycelium/storage/core'
import { costOf } from '../core/disk/disk-write.ts'
import { unwrittenReads } from '../core/disk/known-blocks.ts'
import { DiskError } from '../errors.ts'
import type { ScrubbedStandby } from './disk-scrub.ts'
import type { PackedCost, PackedSender, PackingDeps } from './packed-sender.ts'
import type { ServedDisk } from './served-disk.ts'
import { encodeDiskMessage } from './wire.ts'
import { type DiskEpoch, Follower } from './disk-follower.ts'
import { ResyncSender } from './resync-sender.ts'

/** A standby starts to get each checkpoint's writes once it lacks at most 64 chunks (4 MiB). */
const REST_CHUNKS_MAX = 64
/**
 * The limit on catch-up rounds. More do not help if the guest writes faster than the channel
 * carries.
 */
const ROUNDS_MAX = 8
/** Fewer writes wait for their checkpoint, where they need no message of their own. */
const AHEAD_BYTES_MIN = 256 * 1_024

/** The sending side of disk replication: admits standbys, and sends each checkpoint's writes. */
export class DiskSource {
  /** Is called after each capture. */
  onCapture: (() => void) | undefined
  readonly #disk: ServedDisk
  readonly #histories: readonly DiskHistory[]
  readonly #resync: ResyncSender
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
    this.#disk = disk
    this.#histories = histories
    this.#resync = new ResyncSender(disk, histories, packing)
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
    const follower = new Follower(channel, disk.sizeBytes)
    const lacking = new DiskMap(disk.sizeBytes, CHUNK_BYTES)
    const listener = {
      written: (offset: number, length: number): void => lacking.add(offset, length),
    }
    disk.listeners.add(listener)
    try {
      await this.#resync.compare(follower, onProgress)
      for (let round = 0; round < ROUNDS_MAX && lacking.count > REST_CHUNKS_MAX; round++) {
        await this.#resync.fill(follower, lacking)
      }
      follower.isFilling = true
      this.#follow(follower)
      // Later writes are part of a checkpoint that the standby gets. Writes already in flight may
      // be part of none, so wait for them.
      await disk.idle()
      disk.listeners.delete(listener)
      await this.#resync.fill(follower, lacking)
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
    const follower = new Follower(channel, this.#disk.sizeBytes)
    const origin = await this.#resync.offer(follower)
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
      this.#resync.markDiffering(regions)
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
    return follower.sendRest(part, this.#disk.blockBytes).catch(() => this.#leave(follower))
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
}
