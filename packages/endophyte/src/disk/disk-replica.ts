import { diskRefusalOf } from '@mycelium/disk'
import type { BulkChannel, FencingEpoch } from '@mycelium/interface'
import { errorOf } from '@mycelium/interface/errors'
import { Serial } from '@mycelium/interface/serial'
import type { Region } from '@mycelium/ram'
import { chunksOf, groupChunks } from '@mycelium/storage'
import type { DiskEnd, DiskMap } from '@mycelium/storage/core'
import {
  DiskReplicaCore,
  type DiskReplicaEffect,
  type DiskReplicaInput,
} from '../core/disk/disk-replica.ts'
import { ALL_EPOCHS } from '../core/disk/resync.ts'
import { DiskError } from '../errors.ts'
import { chunkSummer, isUnreadable } from './chunk-sums.ts'
import type { DiskFolder } from './disk-folder.ts'
import { PackedReceiver } from './packed-receiver.ts'
import { answerScrub } from './scrub-answers.ts'
import { decodeDiskMessage, type DiskMessage, encodeDiskMessage } from './wire.ts'

/** The receiving side of disk replication: the I/O shell around {@link DiskReplicaCore}. */
export class DiskReplica {
  /** Returns why the copy must not be overwritten by a disk with these leases, if it must not. */
  objectionTo: (ends: readonly DiskEnd[]) => DiskError | undefined = () => undefined
  readonly #folder: DiskFolder
  readonly #core: DiskReplicaCore
  readonly #isMemoryWhole: () => boolean
  readonly #refusal = Promise.withResolvers<DiskError>()
  readonly #region: Region | undefined
  #channel: BulkChannel | undefined
  #receiver: PackedReceiver | undefined
  /** True if a reference has failed, so that the next resync compares the whole disk. */
  #isSuspect = false
  /** The fencing epoch of the connected active host. */
  #fencing: FencingEpoch = 0n
  /** The leases that it has offered. */
  #ends: readonly DiskEnd[] = []
  /** Serialises all work, even across a change of channel. */
  readonly #serial = new Serial()

  /**
   * @param isMemoryWhole - returns whether the local memory is a complete checkpoint
   * @param region - that memory. Without it, the active host sends no references.
   * @param isWhole - true if the disk matches that memory already
   */
  constructor(folder: DiskFolder, isMemoryWhole: () => boolean, region?: Region, isWhole = false) {
    this.#core = new DiskReplicaCore(isWhole)
    this.#folder = folder
    this.#region = region
    this.#isMemoryWhole = isMemoryWhole
  }

  /** True if the disk is consistent. It then matches the memory, if that is complete. */
  get isWhole(): boolean {
    return this.#core.isWhole && !this.#folder.hasFailed
  }

  /** Resolves when the host's disk is full, read-only or broken, or must not be overwritten. */
  get refusal(): Promise<DiskError> {
    return this.#refusal.promise
  }

  /** Switches to the active host at the other end. Returns the channel for memory messages. */
  attach(channel: BulkChannel): BulkChannel {
    this.#channel = channel
    const take = (bytes: Uint8Array): Promise<void> =>
      this.#serial.run(async () => {
        if (this.#channel === channel) await this.#receive(channel, bytes)
      })
    const failed = (): void => {
      if (this.#channel !== channel) return
      this.#isSuspect = true
      void this.#serial.run(() => this.#core.step({ type: 'failed' }))
    }
    const [region, folder] = [this.#region, this.#folder]
    this.#receiver = new PackedReceiver(channel, { region, folder, take, failed })
    return this.#receiver.memory
  }

  /** Reports that the memory of `epoch` was applied. Resolves when that may be acknowledged. */
  async applied(epoch: number): Promise<void> {
    const startedAt = performance.now()
    await this.#serial.run(() => this.#step({ type: 'applied', epoch }))
    this.#receiver?.report(performance.now() - startedAt)
  }

  /** Resolves when the messages and checkpoints that have begun to arrive are handled. */
  async idle(): Promise<void> {
    await this.#serial.run(() => {})
  }

  /** Stops replication for a takeover, leaving the disk at the last applied checkpoint. */
  async promote(): Promise<void> {
    this.#channel = undefined
    await this.#serial.run(() => this.#step({ type: 'promoted' }))
  }

  async #receive(channel: BulkChannel, bytes: Uint8Array): Promise<void> {
    const message = decodeDiskMessage(bytes, this.#folder.volume.sizeBytes)
    switch (message.type) {
      case 'offer':
        return await this.#introduce(channel, message)
      case 'compare': {
        const [fencing, { epoch, regions: later, attempt }] = [this.#fencing, message]
        const start = { fencing, epoch, later, ...(attempt !== undefined && { attempt }) }
        await this.#step({ type: 'offered', fencing, start })
        this.#isSuspect = false
        // This runs concurrently, because the active host sends data before it has all checksums.
        this.#sendSums(channel, later).catch((error: unknown) => abort(channel, error))
        return
      }
      case 'continue':
        return await this.#step({ type: 'continued', fencing: this.#fencing })
      case 'writes': {
        const { epoch, writes, isUnflushed = false } = message
        const isMemoryWhole = this.#isMemoryWhole()
        const input: DiskReplicaInput =
          epoch === 0
            ? { type: 'fill', writes }
            : { type: 'epoch', epoch, writes, isMemoryWhole, isUnflushed }
        return await this.#step(input)
      }
      case 'compared':
      case 'snapshot':
        return await this.#step(message)
      case 'check':
      case 'fetch':
        // This runs concurrently, so that no checkpoint waits for it.
        return void answerScrub(this.#folder, message)
          .then((answer) => channel.send(encodeDiskMessage(answer)))
          .catch((error: unknown) => abort(channel, error))
      case 'lineage':
      case 'origin':
      case 'report':
      case 'sums':
        throw new DiskError(`unexpected ${message.type} message from the active host`)
    }
  }

  async #introduce(
    channel: BulkChannel,
    offer: Extract<DiskMessage, { type: 'offer' }>,
  ): Promise<void> {
    const { sizeBytes, ends, packs: isOffered = false, resumes = false } = offer
    const { volume } = this.#folder
    const last = ends.at(-1)
    if (sizeBytes !== volume.sizeBytes || last === undefined) {
      const text = `the active host's disk has ${sizeBytes} bytes, not ${volume.sizeBytes}`
      throw new DiskError(text)
    }
    this.#fencing = last.fencing
    this.#ends = ends
    let origin = this.#isSuspect ? undefined : this.#folder.origin(ends)
    if (origin && !resumes)
      origin = { fencing: origin.fencing, epoch: origin.epoch, later: origin.later }
    const packs = isOffered && this.#receiver?.accept() === true
    await channel.send(
      encodeDiskMessage({
        type: 'origin',
        packs,
        resumes,
        scrubs: resumes,
        ...(origin && { origin }),
      }),
    )
  }

  async #sendSums(channel: BulkChannel, regions: DiskMap): Promise<void> {
    const { volume } = this.#folder
    // A damaged chunk matches nothing, so the active host sends it again.
    const sumsOf = chunkSummer(volume, isUnreadable)
    let first = 0
    for (const chunks of groupChunks(chunksOf(regions, volume.sizeBytes))) {
      const sums = Buffer.concat(await sumsOf(chunks))
      await channel.send(encodeDiskMessage({ type: 'sums', first, sums }))
      first += chunks.length
    }
  }

  async #step(input: DiskReplicaInput): Promise<void> {
    try {
      for (const effect of this.#core.step(input)) await this.#perform(effect)
    } catch (error) {
      this.#core.step({ type: 'failed' })
      const refusal = diskRefusalOf(error)
      if (refusal) {
        const text = `the disk of the guest cannot be kept here: ${refusal.words}`
        this.#refusal.resolve(new DiskError(text, { cause: error }))
      }
      // Dropping the channel leads to a resync, which may repair the disk.
      if (this.#channel) abort(this.#channel, error)
      throw error
    }
  }

  async #perform(effect: DiskReplicaEffect): Promise<void> {
    const folder = this.#folder
    switch (effect.type) {
      case 'open': {
        const objection = this.objectionTo(this.#ends)
        if (objection) {
          this.#refusal.resolve(objection)
          throw objection
        }
        const ends = [{ fencing: this.#fencing, epoch: ALL_EPOCHS }]
        return await folder.beginFilling(effect.start ?? folder.origin(ends))
      }
      case 'compared':
        return await folder.filler.compared(effect.count)
      case 'write':
        return await folder.filler.fill(effect.writes)
      case 'commit':
        return await folder.commit(
          effect.epoch,
          effect.writes,
          effect.snapshots,
          effect.isUnflushed,
        )
      case 'rebase':
        return await folder.rebase(effect.fencing)
      case 'close':
        return await folder.endFilling(effect.fencing, effect.epoch)
    }
  }
}

function abort(channel: BulkChannel, error: unknown): void {
  channel.abort(errorOf(error))
}
