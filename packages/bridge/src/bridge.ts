import { randomBytes } from 'node:crypto'
import {
  acceptStreams,
  EndpointFullError,
  type MultiplexerInit,
  openStreams,
  type StreamOpener,
  StreamRefusedError,
  type StreamRequest,
} from '@mycelium/endpoints'
import type { AbortOptions, BulkChannel, Defaulted } from '@mycelium/interface'
import { checkFactory } from '@mycelium/interface/arguments'
import { errorOf, messageOf } from '@mycelium/interface/errors'
import { TypedTarget } from '@mycelium/interface/events'
import { withClock, withTimeout } from '@mycelium/interface/system'
import type { BridgeAddress } from './addresses.ts'
import type { Bridge, BridgeDeps, BridgeEvents, BridgeInit, BridgeStream } from './bridge-types.ts'
import { ANSWER_MS, FRAMES_PER_OPEN, FRAMES_PER_SECOND } from './constants.ts'
import { Dialer } from './dialer.ts'
import { BridgeDownError, BridgeRefusedError } from './errors.ts'
import { type BridgeExport, Exports } from './exports.ts'
import { Listener } from './listener.ts'
import { OfferSender, receiveOffers } from './offers.ts'
import { RateLimiter } from './rate-limiter.ts'
import { StreamJournal } from './stream-journal.ts'
import type { Direction, Transport, TransportDeps } from './transport.ts'
import {
  type BridgeOffer,
  encodeStreamLabel,
  isName,
  OFFERS_LABEL,
  STREAM_ID_BYTES,
} from './wire.ts'

const INIT = {
  key: 'bytes',
  dial: 'array?',
  listen: 'object?',
  peer: 'string?',
  invitation: 'object?',
  onPaired: 'function?',
} as const

/**
 * Creates one side of a bridge. It exports nothing until `setExports` is called.
 *
 * @throws {TypeError} a fingerprint or an address is malformed
 * @throws {RangeError} the key does not have 32 bytes, or there are too many addresses
 */
export function createBridge(deps: Defaulted<BridgeDeps>, init: BridgeInit): Bridge {
  checkFactory('createBridge', [deps, {}], [init, INIT])
  return new BridgeSide(withClock(deps), init)
}

/** The streams to the other side on the current channel, and what that side offers on it. */
interface Outgoing {
  readonly streams: StreamOpener
  offers: readonly BridgeOffer[] | undefined
}

class BridgeSide extends TypedTarget<BridgeEvents> implements Bridge {
  readonly #deps: BridgeDeps
  readonly #transport: Transport
  readonly #journal: StreamJournal
  readonly #exports: Exports
  readonly #offerSender = new OfferSender()
  readonly #multiplexerInit: MultiplexerInit
  readonly #channels = new Map<Direction, BulkChannel>()
  #outgoing: Outgoing | undefined
  #lastError: Error | undefined
  /** What the last `change` event stood for. */
  #reported: string
  #stopping: Promise<void> | undefined

  constructor(deps: BridgeDeps, init: BridgeInit) {
    super()
    this.#deps = deps
    this.#journal = new StreamJournal(deps.clock, (type, detail) => {
      this.emit(type, detail as BridgeEvents[typeof type])
    })
    this.#exports = new Exports(deps.clock, this.#journal)
    // The limit belongs to the bridge, so that a new channel brings no new allowance.
    const limiter = new RateLimiter(deps.clock, FRAMES_PER_SECOND)
    this.#multiplexerInit = {
      onFrames: ({ frames, opens }) => limiter.take(frames + opens * FRAMES_PER_OPEN),
    }
    const transportDeps: TransportDeps = {
      ...deps,
      use: (direction, channel) => this.#use(direction, channel),
      onPaired: () => this.#report(),
      onFailed: (error) => this.#report(error),
    }
    this.#transport =
      'dial' in init ? new Dialer(transportDeps, init) : new Listener(transportDeps, init)
    this.#reported = this.#summary()
  }

  get address(): BridgeAddress | undefined {
    return this.#transport.address
  }

  get state(): Bridge['state'] {
    if (this.#transport.isInvited) return 'invited'
    const open = [...this.#channels.values()].filter(({ state }) => state === 'open')
    return open.length === 2 && this.#outgoing?.offers !== undefined ? 'connected' : 'connecting'
  }

  get lastError(): Error | undefined {
    return this.#lastError
  }

  get offers(): readonly BridgeOffer[] {
    return this.#outgoing?.offers ?? []
  }

  get streamCount(): number {
    return this.#journal.streamCount
  }

  async start({ signal }: AbortOptions = {}): Promise<void> {
    signal?.throwIfAborted()
    if (this.#stopping !== undefined) throw new BridgeDownError('it was stopped')
    await this.#transport.start()
  }

  async stop(): Promise<void> {
    this.#stopping ??= this.#stop()
    await this.#stopping
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.stop()
  }

  async #stop(): Promise<void> {
    this.#exports.set([])
    this.#outgoing?.streams.abort(new BridgeDownError('it was stopped'))
    await this.#transport.stop()
    await this.#journal.stop()
  }

  setExports(exports: readonly BridgeExport[]): void {
    this.#exports.set(exports)
    this.#offerSender.set(this.#exports.offers)
  }

  async connect(name: string, options: AbortOptions = {}): Promise<BridgeStream> {
    if (!isName(name)) throw new BridgeRefusedError(JSON.stringify(name), 'unknown-service')
    const streams = this.#outgoing?.streams
    if (streams === undefined) {
      if (this.#lastError instanceof BridgeDownError) throw this.#lastError
      throw new BridgeDownError('the other side is not connected')
    }
    const id = randomBytes(STREAM_ID_BYTES).toString('hex')
    try {
      const stream = await withTimeout(
        { ...options, clock: this.#deps.clock, ms: ANSWER_MS },
        (signal) => streams.open(encodeStreamLabel({ id, name }), { signal }),
      )
      this.#journal.follow(stream, { id, name, direction: 'out' })
      return Object.assign(stream, { id })
    } catch (cause) {
      options.signal?.throwIfAborted()
      if (cause instanceof StreamRefusedError) throw new BridgeRefusedError(name, cause.why)
      if (cause instanceof EndpointFullError) throw new BridgeRefusedError(name, 'busy', { cause })
      throw new BridgeDownError(`${name} was not reached (${messageOf(cause)})`, { cause })
    }
  }

  /** See {@link TransportDeps.use}. The newest channel wins, because the other side has moved. */
  async #use(direction: Direction, channel: BulkChannel): Promise<void> {
    this.#channels.get(direction)?.abort(new Error('the other side has connected again'))
    this.#channels.set(direction, channel)
    const silent = new BridgeDownError('the other side does not answer')
    channel.addEventListener('suspended', () => this.#report(silent))
    channel.addEventListener('resumed', () => this.#report())
    let reason: Error = new BridgeDownError('the other side has ended the connection')
    try {
      await (direction === 'in' ? this.#serve(channel) : this.#follow(channel))
    } catch (error) {
      reason = errorOf(error)
      channel.abort(reason)
    }
    if (this.#channels.get(direction) !== channel) return
    this.#channels.delete(direction)
    this.#report(this.#stopping === undefined ? reason : undefined)
  }

  /** Serves the other side's streams until the channel ends. */
  async #serve(channel: BulkChannel): Promise<void> {
    const onRequest = (request: StreamRequest): void => {
      if (request.label !== OFFERS_LABEL) return this.#exports.serve(request)
      request.accept()
      this.#offerSender.attach(request.stream)
    }
    const { ended } = acceptStreams(channel, { ...this.#multiplexerInit, onRequest })
    this.#report()
    await ended
  }

  /** Uses the channel for `connect`, and follows the other side's exports until it ends. */
  async #follow(channel: BulkChannel): Promise<void> {
    const streams = openStreams(channel, this.#multiplexerInit)
    const outgoing: Outgoing = { streams, offers: undefined }
    this.#outgoing = outgoing
    const ended = new AbortController()
    void streams.ended.then(() => ended.abort())
    const onOffers = (offers: readonly BridgeOffer[]): void => {
      outgoing.offers = offers
      this.#report()
    }
    try {
      const { signal } = ended
      const list = await streams.open(OFFERS_LABEL, { signal })
      await receiveOffers(list, { clock: this.#deps.clock, signal, onOffers })
    } catch (error) {
      if (channel.state !== 'closed') throw error
    } finally {
      if (this.#outgoing === outgoing) this.#outgoing = undefined
    }
  }

  /** Records a failure, if there is one, and emits `change` if anything is different now. */
  #report(error?: Error): void {
    this.#lastError = this.state === 'connected' ? undefined : (error ?? this.#lastError)
    const summary = this.#summary()
    if (summary === this.#reported) return
    this.#reported = summary
    this.emit('change', {})
  }

  #summary(): string {
    return JSON.stringify([this.state, this.offers, this.#lastError?.message])
  }
}
