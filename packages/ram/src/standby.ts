import type { BulkChannel, FencingEpoch } from '@mycelium/interface'
import { checkReleasedOptions, checkType } from '@mycelium/interface/arguments'
import { errorOf, messageOf } from '@mycelium/interface/errors'
import { TypedTarget } from '@mycelium/interface/events'
import { Serial } from '@mycelium/interface/serial'
import { loadAddon, type NativeImage, type RamAddon } from './addon.ts'
import type {
  AppliedEpoch,
  PromoteOptions,
  RamStandby,
  RamStandbyDeps,
  RamStandbyEvents,
  RamStandbyInit,
  StandbyBase,
} from './standby-types.ts'
import { CHUNK_BYTES_MAX, HASHES_PER_MESSAGE, PAGE_BYTES, REGION_NAME } from './constants.ts'
import { StandbyCore, type StandbyEffect, type StandbyInput } from './core/standby.ts'
import type { Version } from './core/epoch.ts'
import { countDiffering } from './core/page-set.ts'
import {
  MemoryError,
  NotPromotableError,
  OrderError,
  RamClosedError,
  RejectedError,
} from './errors.ts'
import { recycleBuffer } from './free-buffer.ts'
import { ImageFiller } from './image-filler.ts'
import { warnOfStandbyWrites } from './misuse-warnings.ts'
import { nativeOf, warnIfClosed } from './region.ts'
import { decompressPayload } from './compression.ts'
import { type Address, decodeMessage, encodeMessage } from './wire.ts'

/** The I/O shell around {@link StandbyCore}. */
export class StandbyReplica extends TypedTarget<RamStandbyEvents> implements RamStandby {
  readonly #deps: RamStandbyDeps
  readonly #init: RamStandbyInit
  readonly #addon: RamAddon
  readonly #image: NativeImage
  readonly #filler: ImageFiller
  readonly #core: StandbyCore
  readonly #regionHash: bigint
  /** Serializes message handling, even across a change of channel. */
  readonly #work = new Serial()
  /** Serializes calls to `attach`. */
  readonly #attaching = new Serial()
  #channel: BulkChannel | undefined
  /** The message being handled. */
  #received: Uint8Array = new Uint8Array()
  #keptHashes: Uint8Array | undefined
  /** True while a checkpoint is in memory but `onApplied` has not accepted it yet. */
  #isImageChanged = false
  #promotedHashes: Uint8Array | undefined
  /** It is dropped once the image is open, since the hashes take 2 MiB for each GiB. */
  #base: StandbyBase | undefined
  #isOpen = false
  #isStopped = false

  constructor(deps: RamStandbyDeps, { base, ...init }: RamStandbyInit) {
    super()
    this.#deps = deps
    this.#init = init
    this.#base = base
    const name = init.name ?? REGION_NAME
    this.#addon = loadAddon()
    this.#image = this.#addon.createImage(nativeOf(deps.region), {
      mayBlock: init.mayBlock ?? false,
    })
    this.#filler = new ImageFiller(this.#image)
    this.#regionHash = this.#addon.hash64(new TextEncoder().encode(name))
    const region = { region: this.#regionHash, regionBytes: deps.region.bytes }
    this.#core = new StandbyCore({ ...region, applied: base?.version })
  }

  get applied(): Version | undefined {
    return this.#core.applied
  }

  get fencing(): FencingEpoch {
    return this.#core.fencing
  }

  hashes(): Uint8Array {
    return this.#promotedHashes ?? this.#base?.hashes ?? this.#image.hashes()
  }

  async attach(channel: BulkChannel): Promise<void> {
    checkType('channel', channel, ['send', 'receive', 'abort'])
    this.#checkOpen()
    warnIfClosed(this.#deps.region, 'a standby')
    if (channel.messageBytesMax < CHUNK_BYTES_MAX) {
      const { messageBytesMax } = channel
      throw new RangeError(
        `channel must take messages of ${CHUNK_BYTES_MAX} bytes, got ${messageBytesMax}`,
      )
    }
    await this.#attaching.run(async () => {
      await this.#detach(new OrderError('another channel was attached'))
      await this.#work.run(() => this.#open())
      this.#checkOpen()
      this.#channel = channel
      await this.#work.run(() => this.#step({ type: 'attached' }))
      void this.#serve(channel)
    })
  }

  /** Hashes the region on another thread, the first time it is called. */
  async #open(): Promise<void> {
    this.#checkOpen()
    if (this.#isOpen) return
    await native(() => this.#image.open(this.#base?.hashes))
    this.#base = undefined
    this.#isOpen = true
  }

  async promote(options?: PromoteOptions): Promise<Version> {
    checkReleasedOptions('promote', options, { staysMapped: 'boolean?', staysAttached: 'boolean?' })
    const { staysMapped, staysAttached } = options ?? {}
    this.#checkOpen()
    warnIfClosed(this.#deps.region, 'a standby')
    this.#isStopped = true
    if (staysAttached) await this.#work.run(() => this.#step({ type: 'detached' }))
    else await this.#detach(new RamClosedError('the standby was promoted'))
    const { applied } = this.#core
    if (applied !== undefined) this.#promotedHashes = this.hashes()
    if (applied === undefined || !staysMapped) this.#image.close()
    if (applied === undefined) {
      throw new NotPromotableError('the standby holds no complete checkpoint')
    }
    if (options === undefined) await warnOfStandbyWrites(this.#deps.region, this.hashes())
    return applied
  }

  async stop(): Promise<void> {
    if (this.#promotedHashes !== undefined) this.#image.close()
    const reason = new RamClosedError('the standby is stopped')
    if (this.#isStopped) return this.#abortChannel(reason)
    this.#isStopped = true
    await this.#detach(reason)
    this.#image.close()
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.stop()
  }

  #checkOpen(): void {
    if (this.#isStopped) throw new RamClosedError('the standby is stopped or promoted')
  }

  /** Aborts the channel, waits for the current message, and discards the staged chunks. */
  async #detach(reason: Error): Promise<void> {
    this.#abortChannel(reason)
    await this.#work.run(() => this.#step({ type: 'detached' }))
  }

  #abortChannel(reason: Error): void {
    const channel = this.#channel
    this.#channel = undefined
    channel?.abort(reason)
  }

  async #serve(channel: BulkChannel): Promise<void> {
    let reason: Error | undefined
    try {
      for await (const { bytes } of channel.receive()) {
        await this.#work.run(() => this.#receive(channel, bytes))
      }
    } catch (error) {
      reason = errorOf(error)
      channel.abort(reason)
    }
    if (this.#channel !== channel) return
    this.#channel = undefined
    if (!this.#isStopped) await this.#work.run(() => this.#step({ type: 'detached' }))
    this.emit('detached', { ...(reason && { reason }) })
  }

  async #receive(channel: BulkChannel, bytes: Uint8Array): Promise<void> {
    if (this.#channel !== channel) return
    if (this.#isStopped) {
      const reason = new RamClosedError('the standby was promoted')
      channel.abort(reason)
      throw reason
    }
    this.#received = bytes
    try {
      const { hash64 } = this.#addon
      const decoded = decodeMessage(bytes, this.#deps.region.bytes, hash64)
      const message = await decompressPayload(decoded)
      await this.#step({ type: 'message', message })
      // A staged chunk has been copied. Other messages may still be referenced.
      if (message.type === 'chunk') recycleBuffer(channel, bytes)
    } catch (error) {
      await this.#refuse(error)
    }
  }

  async #refuse(error: unknown): Promise<void> {
    const { code, message: text } = error as Error & { code?: string }
    // Rethrow channel errors: they are not the primary's fault, and a refusal needs the channel.
    if (code === undefined || !code.startsWith('ERR_RAM_')) throw error
    const isImageChanged = this.#isImageChanged
    this.#isImageChanged = false
    const failed = { code: REMOTE_CODES.get(code) ?? code, text, isImageChanged }
    await this.#step({ type: 'failed', ...failed })
  }

  /** Queues a fill without waiting for the write, so that the next one is ready in time. */
  async #fill({ payload, checksum }: Extract<StandbyEffect, { type: 'fill' }>): Promise<void> {
    const channel = this.#channel
    const bytes = this.#received
    const onRead = (): void => recycleBuffer(channel, bytes)
    await this.#filler.add({ payload, checksum, onRead }, (error) => {
      // A checkpoint that arrives before the refusal is rejected too, by its image hash.
      const refused = this.#work.run(async () => {
        if (this.#channel === channel) await this.#refuse(memoryErrorOf(error))
      })
      refused.catch((reason: unknown) => channel?.abort(reason as Error))
    })
  }

  async #step(input: StandbyInput): Promise<void> {
    for (const effect of this.#core.step(input)) await this.#perform(effect)
  }

  async #perform(effect: StandbyEffect): Promise<void> {
    if (effect.type !== 'fill') await this.#filler.idle()
    switch (effect.type) {
      case 'hello': {
        const { applied } = effect
        const regionBytes = this.#deps.region.bytes
        const { root } = this.#image
        return await this.#send({
          type: 'hello',
          ...this.#address(applied),
          regionBytes,
          root,
          returnsBarriers: true,
          ...(applied && { applied }),
        })
      }
      case 'send-hashes':
        return await this.#sendHashes()
      case 'return-barrier':
        return await this.#send({ type: 'barrier', ...this.#address() })
      case 'stage':
        await native(() => this.#image.stage(effect.payload, effect.checksum))
        return
      case 'fill':
        return await this.#fill(effect)
      case 'apply':
        return await this.#apply(effect)
      case 'keep-hashes':
        this.#keptHashes ??= new Uint8Array((this.#deps.region.bytes / PAGE_BYTES) * 8)
        this.#keptHashes.set(effect.hashes, effect.firstPage * 8)
        return
      case 'discard':
        if (this.#isOpen) this.#image.discard()
        this.#keptHashes = undefined
        return
      case 'ack': {
        const { version, mismatchPages } = effect
        return await this.#send({
          type: 'ack',
          ...this.#address(version),
          root: version.root,
          ...(mismatchPages !== undefined && { mismatchPages }),
          ...(this.#init.isUsable?.() === false && { isUnusable: true }),
        })
      }
      case 'refuse': {
        const { code, text } = effect
        await this.#send({ type: 'refuse', ...this.#address(), code, text })
        this.emit('refused', { code, text })
        return
      }
      case 'applied': {
        const { version, attachment, mismatchPages } = effect
        const epoch = {
          version,
          attachment,
          ...(mismatchPages !== undefined && { mismatchPages }),
        }
        await this.#handOver(epoch)
        this.emit('applied', epoch)
        return
      }
    }
  }

  async #apply({ version, compare }: Extract<StandbyEffect, { type: 'apply' }>): Promise<void> {
    const { root } = await native(() => this.#image.apply(version.root))
    this.#isImageChanged = true
    const kept = this.#keptHashes
    this.#keptHashes = undefined
    // Hash the memory itself, not the table, to detect pages that changed unnoticed.
    const mismatchPages =
      compare && kept !== undefined
        ? countDiffering(kept, await native(() => this.#deps.region.hashPages()))
        : undefined
    await this.#step({
      type: 'applied',
      root,
      ...(mismatchPages !== undefined && { mismatchPages }),
    })
  }

  async #handOver(epoch: AppliedEpoch): Promise<void> {
    try {
      await this.#init.onApplied?.(epoch)
    } catch (cause) {
      const text = messageOf(cause)
      throw new RejectedError(`the checkpoint was rejected: ${text}`, { cause })
    }
    this.#isImageChanged = false
  }

  async #sendHashes(): Promise<void> {
    const hashes = this.#image.hashes()
    for (let page = 0; page * 8 < hashes.byteLength; page += HASHES_PER_MESSAGE) {
      const part = hashes.subarray(page * 8, (page + HASHES_PER_MESSAGE) * 8)
      await this.#send({ type: 'hashes', ...this.#address(), firstPage: page, hashes: part })
    }
  }

  async #send(message: Parameters<typeof encodeMessage>[0]): Promise<void> {
    await this.#channel?.send(encodeMessage(message, this.#addon.hash64))
  }

  #address(version?: Version): Address {
    const name = version?.name
    return {
      fencing: name?.fencing ?? this.#core.fencing,
      counter: name?.counter ?? 0,
      region: this.#regionHash,
    }
  }
}

async function native<T>(work: () => Promise<T>): Promise<T> {
  try {
    return await work()
  } catch (cause) {
    throw memoryErrorOf(cause)
  }
}

/** Wraps system errors, such as a lack of memory or space, so that they reach the primary. */
function memoryErrorOf(cause: unknown): unknown {
  const { code, message } = cause as Error & { code?: string }
  if (code?.startsWith('ERR_RAM_') === true) return cause
  return new MemoryError(`the image cannot be written: ${message}`, { cause })
}

/** Maps the addon's error codes to those of the protocol. */
const REMOTE_CODES: ReadonlyMap<string, string> = new Map([
  ['ERR_RAM_CHUNK', 'ERR_RAM_FRAME'],
  ['ERR_RAM_ROOT', 'ERR_RAM_IMAGE'],
])
