import type { AbortOptions, BulkChannel, NodeId } from '@mycelium/interface'
import { ABORT_OPTIONS, checkReleasedOptions, checkType } from '@mycelium/interface/arguments'
import { errorOf } from '@mycelium/interface/errors'
import { TypedTarget } from '@mycelium/interface/events'
import { unlessAborted, withTimeout } from '@mycelium/interface/system'
import { loadAddon, type RamAddon } from './addon.ts'
import { Barriers } from './barriers.ts'
import {
  STANDBYS_MAX,
  CHUNK_BYTES_MAX,
  DETACH_MS_MAX,
  FILL_FACTOR_MAX,
  JOIN_PAGES_MAX,
  PAGE_BYTES,
} from './constants.ts'
import type { EpochName, Version } from './core/epoch.ts'
import { PrimaryCore } from './core/primary.ts'
import type { PrimaryEffect, PrimaryInput } from './core/primary-steps.ts'
import { type Captured, EpochSteps } from './epoch-steps.ts'
import { attachmentsOf, differenceBytes, EpochWriter, type OutgoingEpoch } from './epoch-writer.ts'
import { OrderError, RamClosedError, RegionError } from './errors.ts'
import { warnOfCapture } from './misuse-warnings.ts'
import { PageSender } from './page-sender.ts'
import { PageSource } from './page-source.ts'
import { checkCompression, type PrimaryConfig, resolvePrimaryInit } from './primary-config.ts'
import type {
  Acknowledgement,
  StandbyStatus,
  Checkpoint,
  CheckpointInit,
  Compression,
  EpochCapture,
  RamPrimary,
  RamPrimaryDeps,
  RamPrimaryEvents,
  RamPrimaryInit,
  RamPrimaryStats,
  TrackerInfo,
} from './primary-types.ts'
import { warnIfClosed } from './region.ts'
import { SourceTrimmer } from './source-trimmer.ts'
import type { StandbyBase } from './standby-types.ts'
import { decodeMessage, type RamMessage } from './wire.ts'

/** The I/O shell around {@link PrimaryCore}. */
export class PrimaryReplicator extends TypedTarget<RamPrimaryEvents> implements RamPrimary {
  readonly #deps: RamPrimaryDeps
  readonly #config: PrimaryConfig
  readonly #addon: RamAddon
  readonly #core: PrimaryCore
  readonly #source: PageSource
  readonly #trimmer: SourceTrimmer
  readonly #writer: EpochWriter
  readonly #regionHash: bigint
  /** The channel of each standby. Work is tied to a channel, since a standby may reconnect. */
  readonly #channels = new Map<NodeId, BulkChannel>()
  readonly #sender: PageSender
  readonly #barriers: Barriers
  #counter = 0
  #outgoing: OutgoingEpoch | undefined
  #settlers: PromiseWithResolvers<Acknowledgement> | undefined
  /** Resolves when the last checkpoint is acknowledged or abandoned. It never rejects. */
  #lastSettled: Promise<unknown> = Promise.resolve()
  #isStopped = false
  #isCapturing = false
  #epochs = 0
  #lastAcknowledged: EpochName | undefined
  #lastEpochBytes = 0

  constructor(deps: RamPrimaryDeps, init: RamPrimaryInit) {
    super()
    this.#deps = deps
    const config = resolvePrimaryInit(init)
    this.#config = config
    this.#addon = loadAddon()
    this.#source = new PageSource(this.#addon, deps.region, config)
    this.#trimmer = new SourceTrimmer(deps.clock, this.#source)
    const { bytes } = deps.region
    this.#core = new PrimaryCore({
      regionBytes: bytes,
      pages: bytes / PAGE_BYTES,
      joinPagesMax: JOIN_PAGES_MAX,
      fillBytesMax: bytes * FILL_FACTOR_MAX,
      base: config.base && { version: config.base.version, standbys: config.base.backups },
    })
    this.#regionHash = this.#addon.hash64(new TextEncoder().encode(config.name))
    this.#writer = new EpochWriter({
      fencing: config.fencing,
      region: this.#regionHash,
      hash: this.#addon.hash64,
    })
    this.#sender = new PageSender(this.#source, this.#writer)
    this.#barriers = new Barriers(this.#writer.barrier())
    this.setCompression(config.compression)
  }

  get tracker(): TrackerInfo {
    return this.#source.tracker
  }

  async start(options?: AbortOptions): Promise<void> {
    checkReleasedOptions('start', options, ABORT_OPTIONS)
    const signal = options?.signal
    signal?.throwIfAborted()
    try {
      await this.#source.open()
      signal?.throwIfAborted()
    } catch (error) {
      await this.stop()
      throw error
    }
  }

  async stop(): Promise<void> {
    this.#isStopped = true
    this.#trimmer.cancel()
    this.#settlers?.reject(new RamClosedError('the primary is stopped'))
    const channels = [...this.#channels.keys()]
    await Promise.all(channels.map((id) => this.detach(id)))
    await this.#source.close()
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.stop()
  }

  attach(channel: BulkChannel): void {
    checkType('channel', channel, ['send', 'receive', 'abort'])
    if (this.#isStopped) throw new RamClosedError('the primary is stopped')
    this.#source.checkOpen()
    const id = channel.remote
    if (this.#channels.has(id)) throw new RangeError(`channel of ${id} is attached already`)
    if (this.#channels.size >= STANDBYS_MAX) {
      throw new RangeError(`channel must be one of at most ${STANDBYS_MAX}`)
    }
    if (channel.messageBytesMax < CHUNK_BYTES_MAX) {
      const { messageBytesMax } = channel
      throw new RangeError(
        `channel must take messages of ${CHUNK_BYTES_MAX} bytes, got ${messageBytesMax}`,
      )
    }
    this.#channels.set(id, channel)
    void this.#step({ type: 'attached', standby: id })
    void this.#serve(id, channel)
  }

  async detach(id: NodeId): Promise<void> {
    checkType('id', id, 'string')
    const channel = this.#channels.get(id)
    if (channel === undefined) return
    const reason = new RamClosedError('detached')
    this.#lose(id, reason)
    // Let queued data flush, but do not wait forever for a peer that reads nothing.
    const limit = { clock: this.#deps.clock, ms: DETACH_MS_MAX, createError: () => reason }
    try {
      await withTimeout(limit, (signal) => channel.close({ signal }))
    } catch {
      // The channel has already failed or did not flush in time.
      channel.abort(reason)
    }
  }

  backups(): readonly StandbyStatus[] {
    return this.standbys()
  }

  standbys(): readonly StandbyStatus[] {
    return [...this.#core.standbys()].map(([id, status]) => {
      const { rttMs, rttLeastMs } = this.#channels.get(id)?.stats() ?? {}
      return Object.assign(
        { id },
        status,
        rttMs === undefined ? {} : { roundTripMs: rttMs },
        rttLeastMs === undefined ? {} : { roundTripLeastMs: rttLeastMs },
      )
    })
  }

  async checkpoint(init?: CheckpointInit): Promise<Checkpoint> {
    if (init) checkReleasedOptions('checkpoint', init, { ...ABORT_OPTIONS, attachment: 'object?' })
    const { attachment, signal } = init ?? {}
    const epoch = await this.beginEpoch(signal && { signal })
    await epoch.capture()
    await warnOfCapture(epoch, { count: this.#counter, hasStandby: this.#channels.size > 0 })
    if (signal?.aborted) epoch.abandon()
    signal?.throwIfAborted()
    return await epoch.seal(attachment)
  }

  async precopy(): Promise<number> {
    await this.#lastSettled
    this.#source.checkOpen()
    if (this.#isCapturing || !this.#core.mayPrecopy) return 0
    this.#isCapturing = true
    try {
      const { found, changed } = await this.#source.absorb()
      await this.#step({ type: 'precopied', changed })
      return found
    } finally {
      this.#isCapturing = false
    }
  }

  async stage(): Promise<void> {
    // Pages captured before a checkpoint is encoded would enter it with newer content.
    if (this.#outgoing !== undefined) await this.#source.capture()
  }

  async countDirty(): Promise<number | undefined> {
    if (this.#isCapturing && this.#outgoing === undefined) return undefined
    return await this.#source.countDirty()
  }

  async encodeAhead(): Promise<void> {
    // A standby that joins is sent pages that the next encoding would no longer keep.
    const isJoining = [...this.#core.standbys().values()].some(({ phase }) => phase === 'joining')
    if (this.#outgoing !== undefined && !isJoining) await this.#source.encodeAhead()
  }

  async beginEpoch(options?: AbortOptions): Promise<EpochCapture> {
    if (options) checkReleasedOptions('beginEpoch', options, ABORT_OPTIONS)
    await (options?.signal ? unlessAborted(this.#lastSettled, options.signal) : this.#lastSettled)
    this.#source.checkOpen()
    warnIfClosed(this.#deps.region, 'a primary')
    if (this.#isCapturing) throw new OrderError('another checkpoint is being captured')
    this.#isCapturing = true
    this.#trimmer.cancel()
    try {
      await this.#step({ type: 'begun' })
    } catch (error) {
      this.#isCapturing = false
      throw error
    }
    return new EpochSteps({
      source: this.#source,
      seal: (captured) => this.#seal(captured),
      ended: () => {
        this.#isCapturing = false
      },
    })
  }

  async lastCheckpoint(): Promise<StandbyBase> {
    const version = this.#core.current
    if (version === undefined) throw new OrderError('no checkpoint has been taken')
    return { version, hashes: await this.#source.shadowHashes() }
  }

  setCompression(compression: Compression): void {
    checkCompression(compression)
    this.#source.isLz4 = compression === 'lz4'
    this.#writer.isZstd = compression === 'zstd'
  }

  stats(): RamPrimaryStats {
    const lastAcknowledged = this.#lastAcknowledged
    const missing = Array.from(this.#core.standbys().values(), ({ missingPages }) => missingPages)
    return {
      epochs: this.#epochs,
      ...(lastAcknowledged && { lastAcknowledged }),
      ...this.#source.counts,
      sentBytes: this.#sender.sentBytes,
      lastEpochBytes: this.#lastEpochBytes,
      backlogPages: Math.max(0, ...missing),
      waitingPages: (this.#outgoing?.dirtyPages ?? 0) + this.#source.stagedPages,
    }
  }

  async #seal({ attachment, hashes }: Captured): Promise<Checkpoint> {
    // Validate before the shadow is updated, or a failed seal would lose the captured pages.
    const attachments = attachmentsOf(attachment)
    const { chunks: encoded, changed, dirtyPages, root } = await this.#source.encode()
    this.#trimmer.sealed(dirtyPages)
    const name: EpochName = { fencing: this.#config.fencing, counter: ++this.#counter }
    const version: Version = { name, root }
    const chunks = await this.#writer.chunks(encoded, name)
    this.#settlers = Promise.withResolvers()
    const acknowledged = this.#settlers.promise
    this.#lastSettled = acknowledged.catch(() => {})
    if (this.#isStopped) this.#settlers?.reject(new RamClosedError('the primary is stopped'))
    this.#outgoing = { version, dirtyPages, chunks, ...attachments, ...(hashes && { hashes }) }
    this.#lastEpochBytes = differenceBytes(this.#outgoing)
    await this.#step({ type: 'sealed', epoch: { version, changed } })
    return { name, dirtyPages, acknowledged }
  }

  /** Receives from one standby until its channel ends. */
  async #serve(id: NodeId, channel: BulkChannel): Promise<void> {
    let reason: Error = new RamClosedError('the standby closed the channel')
    try {
      for await (const { bytes } of channel.receive({ mayDelayAcknowledgments: true })) {
        if (this.#channels.get(id) !== channel) return
        const message = decodeMessage(bytes, this.#deps.region.bytes, this.#addon.hash64)
        await this.#receive(id, channel, message)
      }
    } catch (error) {
      reason = errorOf(error)
    }
    this.#abandon(id, channel, reason)
  }

  async #receive(id: NodeId, channel: BulkChannel, message: RamMessage): Promise<void> {
    if (message.region !== this.#regionHash) throw new RegionError(`${id} has another region`)
    switch (message.type) {
      case 'hello': {
        const { regionBytes, root, applied } = message
        if (message.returnsBarriers) this.#barriers.enable(channel)
        const image = { regionBytes, root, ...(applied && { applied }) }
        return await this.#step({ type: 'hello', standby: id, ...image })
      }
      case 'hashes': {
        const { firstPage, hashes } = message
        const ours = await this.#source.shadowHashes()
        if (this.#channels.get(id) !== channel) return
        return await this.#step({ type: 'hashes', standby: id, firstPage, hashes, ours })
      }
      case 'ack': {
        const { fencing, counter, root, mismatchPages, isUnusable } = message
        const version: Version = { name: { fencing, counter }, root }
        return await this.#step({
          type: 'ack',
          standby: id,
          version,
          ...(mismatchPages !== undefined && { mismatchPages }),
          ...(isUnusable && { isUnusable }),
        })
      }
      case 'refuse': {
        const { code, text } = message
        return await this.#step({ type: 'refused', standby: id, code, text })
      }
      case 'barrier':
        return this.#barriers.returned(channel)
      case 'chunk':
      case 'fill':
      case 'footer':
      case 'offer':
        throw new OrderError(`a standby does not send ${message.type}`)
    }
  }

  /** Runs an input through the core, and resolves when its effects have been handed over. */
  async #step(input: PrimaryInput): Promise<void> {
    await this.#performAll(this.#core.step(input))
  }

  async #performAll(effects: readonly PrimaryEffect[]): Promise<void> {
    await Promise.all(effects.map((effect) => this.#perform(effect)))
  }

  #perform(effect: PrimaryEffect): Promise<void> | undefined {
    switch (effect.type) {
      case 'phase':
        this.emit('backup:phase', { id: effect.standby, phase: effect.phase })
        return undefined
      case 'acknowledged':
        this.#acknowledge(effect)
        return undefined
      case 'drop': {
        const { standby: id, error: reason } = effect
        const channel = this.#channels.get(id)
        this.#channels.delete(id)
        channel?.abort(reason)
        this.emit('backup:lost', { id, reason })
        return undefined
      }
      case 'offer':
        return this.#serving(effect.standby, (channel) =>
          this.#sender.send(channel, [this.#writer.offer(effect.mode, this.#deps.region.bytes)]),
        )
      case 'hold':
        return this.#source.hold(effect.pages)
      case 'find-missing':
        return this.#serving(effect.standby, async (channel) => {
          const pages = await this.#source.shadowPages()
          await this.#stepFor(channel, { type: 'missing', standby: effect.standby, pages })
        })
      case 'fill':
        // The fill runs in the background, so it is not awaited.
        void this.#serving(effect.standby, async (channel) => {
          const { standby, pages } = effect
          const isWanted = (): boolean => this.#channels.get(standby) === channel
          const filled = await this.#sender.fill(channel, pages, isWanted)
          // Standbys that are in sync would wait with the checkpoint that this one joins with.
          if (!this.#core.mayPrecopy) await this.#barriers.pass(channel)
          await this.#stepFor(channel, { type: 'filled', standby, ...filled })
        })
        return undefined
      case 'send-epoch':
        return this.#serving(effect.standby, async (channel) => {
          if (this.#outgoing === undefined) throw new OrderError('there is no checkpoint to send')
          await this.#sender.epoch(channel, this.#outgoing, effect)
        })
    }
  }

  /** Runs work for one standby. An error drops that standby and does not affect the others. */
  async #serving(id: NodeId, work: (channel: BulkChannel) => Promise<void>): Promise<void> {
    const channel = this.#channels.get(id)
    if (channel === undefined) return
    try {
      await work(channel)
    } catch (error) {
      this.#abandon(id, channel, errorOf(error))
    }
  }

  /** Like `#step`, but ignored if the standby has been lost or has reconnected meanwhile. */
  async #stepFor(
    channel: BulkChannel,
    input: PrimaryInput & { readonly standby: NodeId },
  ): Promise<void> {
    if (this.#channels.get(input.standby) === channel) await this.#step(input)
  }

  #acknowledge(effect: Extract<PrimaryEffect, { type: 'acknowledged' }>): void {
    if (this.#outgoing) this.#sender.release(this.#outgoing)
    this.#outgoing = undefined
    // `stop` detached the last standby, so this is not a real acknowledgement.
    if (this.#isStopped) return
    const { name, by, mismatchPages } = effect
    const acknowledgement = { name, by, ...(mismatchPages !== undefined && { mismatchPages }) }
    if (by.length > 0) {
      this.#epochs++
      this.#lastAcknowledged = name
    }
    this.#settlers?.resolve(acknowledgement)
    this.#settlers = undefined
    this.emit('acknowledged', acknowledgement)
    // A listener may have stopped the primary.
    if (!this.#isStopped) this.#trimmer.acknowledged()
  }

  /** Drops a standby and aborts its channel, unless it is already detached and perhaps flushing. */
  #abandon(id: NodeId, channel: BulkChannel, reason: Error): void {
    if (this.#channels.get(id) !== channel) return
    this.#lose(id, reason)
    channel.abort(reason)
  }

  #lose(id: NodeId, reason: Error): void {
    this.#channels.delete(id)
    const effects = this.#core.step({ type: 'lost', standby: id })
    // Listeners must learn of the loss before a checkpoint is acknowledged without this standby.
    // They may attach it again at once.
    this.emit('backup:lost', { id, reason })
    void this.#performAll(effects)
  }
}
