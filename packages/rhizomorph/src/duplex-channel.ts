import { addAbortListener } from 'node:events'
import {
  type AbortOptions,
  BulkClosedError,
  type BulkMessage,
  BulkQueueFullError,
  type BulkReceiveOptions,
  type BulkSendOptions,
  type BulkStats,
  type Bytes,
  checkRealRange,
  type NodeId,
} from '@mycelium/interface'
import { checkReleasedOptions, checkType } from '@mycelium/interface/arguments'
import { errorOf } from '@mycelium/interface/errors'
import { TypedTarget } from '@mycelium/interface/events'
import { checkSend, checkSource, RECEIVE_OPTIONS, signalOf } from './arguments.ts'
import type { ChannelConfig, ChannelDeps } from './channel-config.ts'
import { ChannelConsumer } from './channel-consumer.ts'
import { ChannelLink } from './channel-link.ts'
import { type ChannelIdentity, ChannelLinks, type ChannelPath } from './channel-links.ts'
import { ChannelTimer } from './channel-timer.ts'
import type { Hello, WireFrame } from './channel-wire.ts'
import { Session } from './core/session.ts'
import {
  ACKNOWLEDGMENT_DELAY_MS,
  ACKNOWLEDGMENT_DELAY_MS_MAX,
  FRAGMENT_BYTES_MAX,
  LINKS_MAX,
  SENDS_WAITING_MAX,
} from './core/session-constants.ts'
import { windowBytes } from './core/session-lanes.ts'
import type { SessionEffect, SessionEnd, SessionInput } from './core/session-types.ts'
import { endErrorOf } from './end-error.ts'
import { FlushQueue } from './flush-queue.ts'
import type {
  FailedPathStats,
  LinkedChannel,
  LinkedChannelEvents,
  LinkStats,
} from './linked-channel.ts'
import { MessagePool } from './message-pool.ts'
import { ReceiveQueue } from './receive-queue.ts'
import { SendTicket } from './send-ticket.ts'

/** The I/O shell of a {@link Session}: streams, one timer, promises and events. */
export class DuplexChannel extends TypedTarget<LinkedChannelEvents> implements LinkedChannel {
  readonly local: NodeId
  readonly remote: NodeId
  readonly purpose: string
  readonly isOpener: boolean
  readonly #deps: ChannelDeps
  readonly #session: Session<SendTicket>
  readonly #queue: ReceiveQueue
  readonly #consumer: ChannelConsumer
  readonly #pool: MessagePool
  readonly #opened = Promise.withResolvers<void>()
  readonly #over = Promise.withResolvers<void>()
  readonly #flushes: FlushQueue
  /** The pending effects, in order. User callbacks may add more while they are executed. */
  readonly #effects: SessionEffect<SendTicket>[] = []
  #performing = false
  #isAdvanceScheduled = false
  readonly #links: ChannelLinks
  /** The opener's paths, by the session's path number. */
  readonly #paths = new Map<number, ChannelPath>()
  #acceptedLinks = 0
  #idleKeepAliveMs: number | undefined
  readonly #timer: ChannelTimer
  /** The error with which `send` rejects. The first cause sets it. */
  #refusal: Error | undefined
  #end: SessionEnd | undefined
  #abortReason: Error | undefined
  #sendingEnded = false
  #wasOpen = false
  #hasSent = false

  constructor(
    deps: ChannelDeps,
    identity: ChannelIdentity,
    config: ChannelConfig & { readonly role: 'opener' | 'acceptor' },
  ) {
    super()
    this.sink = this.sink.bind(this) // `pipe()` calls it without its object
    this.#deps = deps
    this.#links = new ChannelLinks(identity)
    this.local = identity.local
    this.remote = identity.remote
    this.purpose = identity.purpose
    this.isOpener = config.role === 'opener'
    this.#pool = new MessagePool(config.bufferBytesMax)
    const allocate = (bytes: number): Uint8Array => this.#pool.take(bytes)
    const sessionConfig = { ...config, fragmentBytes: FRAGMENT_BYTES_MAX }
    this.#session = new Session({ random: deps.random, allocate }, sessionConfig)
    // Data that arrived while this process was busy is read before links are declared silent.
    this.#timer = new ChannelTimer(deps.clock, () => {
      setImmediate(() => this.#step({ type: 'tick' }))
    })
    this.#flushes = new FlushQueue(this.#session)
    this.#queue = new ReceiveQueue((priority, bytes) => {
      const now = deps.clock.now()
      this.#performAll(this.#session.step({ type: 'consumed', priority, bytes }, now))
      this.#advanceSoon()
    })
    this.#consumer = new ChannelConsumer(this, this.#queue, () => this.#sendingEnded)
    this.#opened.promise.catch(() => {}) // there may be no waiter; `closed` reports it
    this.#over.promise.catch(() => {})
    this.followIdleKeepAlive()
  }

  /** Applies the provider's current rule for pings on idle links. */
  followIdleKeepAlive(): void {
    const ms = this.#deps.idleKeepAlive?.(this)
    if (ms === this.#idleKeepAliveMs) return
    if (ms !== undefined) checkRealRange('idle keep-alive', ms, [1, 2 ** 31 - 1])
    this.#idleKeepAliveMs = ms
    this.#step({ type: 'idle-keep-alive', ms })
  }

  /**
   * Connects an opener over `paths`, and resolves when the first handshake completes. Rejects like
   * {@link BulkChannelProvider.open}.
   */
  async open(paths: readonly ChannelPath[], options: AbortOptions): Promise<void> {
    const { signal } = options
    signal?.throwIfAborted()
    using _ = signal && addAbortListener(signal, () => this.#step({ type: 'abort' }))
    paths.slice(0, LINKS_MAX).forEach((path, number) => this.#paths.set(number, path))
    const now = this.#deps.clock.now()
    this.#execute(this.#session.start(now, [...this.#paths.values()]))
    try {
      await this.#opened.promise
    } catch (error) {
      signal?.throwIfAborted()
      throw error
    }
  }

  /**
   * Replaces an opener's paths. New paths are tried at once. Links over removed paths continue
   * until they break.
   */
  setPaths(paths: readonly ChannelPath[]): void {
    const wanted = new Map(paths.slice(0, LINKS_MAX).map((path) => [path.key, path]))
    for (const [number, { key }] of [...this.#paths]) {
      if (wanted.delete(key)) continue
      this.#paths.delete(number)
      this.#step({ type: 'path-removed', path: number })
    }
    let number = 0
    for (const path of wanted.values()) {
      while (this.#paths.has(number)) number++
      this.#paths.set(number, path)
      const weight = path.weight === undefined ? {} : { weight: path.weight }
      this.#step({ type: 'path-added', path: number, ...weight })
    }
  }

  /** Adds an incoming connection to an acceptor's session. */
  attach(link: ChannelLink, { path, attempt, rank, state }: Hello): void {
    if (this.#end !== undefined) return link.destroy()
    const number = ++this.#acceptedLinks
    this.#listen(number, link)
    this.#step({ type: 'attached', link: number, path, attempt, rank, state })
  }

  /** Returns the statistics of every ready link, oldest first. */
  links(): LinkStats[] {
    return this.#session.links().map((report) => {
      return { ...report, name: this.#links.get(report.link)?.name ?? '' }
    })
  }

  failedPaths(): FailedPathStats[] {
    return this.#session.failedPaths.map((failed) => {
      return { ...failed, name: this.#paths.get(failed.path)?.key ?? '' }
    })
  }

  /** Settles when the channel is over, whatever ended it. */
  async ended(): Promise<void> {
    await this.#over.promise.catch(() => {})
  }

  get messageBytesMax(): number {
    return this.#session.limits.messageBytesMax
  }

  get bufferBytesMax(): number {
    return this.#session.limits.bufferBytesMax
  }

  get state(): 'open' | 'suspended' | 'closed' {
    if (this.#end !== undefined) return 'closed'
    return this.#session.linkUp ? 'open' : 'suspended'
  }

  async send(message: Bytes, options: BulkSendOptions = {}): Promise<void> {
    checkSend(options, !this.#hasSent)
    this.#hasSent = true
    let ticket: SendTicket
    try {
      ticket = new SendTicket(message, options)
      const window = windowBytes(ticket.priority, this.bufferBytesMax)
      const bytesMax = Math.min(this.messageBytesMax, window)
      if (ticket.bytes < 1 || ticket.bytes > bytesMax) {
        throw new RangeError(`message must have 1..${bytesMax} bytes, got ${ticket.bytes}`)
      }
      options.signal?.throwIfAborted()
      if (this.#refusal !== undefined) throw this.#refusal
      if (this.#session.waitingCount >= SENDS_WAITING_MAX) {
        throw new BulkQueueFullError(this.purpose, SENDS_WAITING_MAX)
      }
    } catch (error) {
      options.onReleased?.()
      throw error
    }
    ticket.onAbort(() => this.#step({ type: 'withdraw', message: ticket }))
    this.#step({ type: 'send', message: ticket }, options.mayWait)
    await ticket.accepted
  }

  async flush(options?: AbortOptions): Promise<void> {
    const signal = signalOf('flush', options)
    signal?.throwIfAborted()
    if (this.#end !== undefined) throw this.#refusal ?? new BulkClosedError(this.purpose)
    await this.#flushes.wait(signal)
  }

  receive(options?: BulkReceiveOptions): AsyncGenerator<BulkMessage, void, undefined> {
    checkReleasedOptions('receive', options, RECEIVE_OPTIONS)
    const { acknowledgmentDelayMs: delayMs = ACKNOWLEDGMENT_DELAY_MS } = options ?? {}
    const delays = [ACKNOWLEDGMENT_DELAY_MS, ACKNOWLEDGMENT_DELAY_MS_MAX] as const
    checkRealRange('acknowledgmentDelayMs', delayMs, delays)
    if (this.#consumer.state === 'none') {
      this.#session.setAcknowledgmentDelay(options?.mayDelayAcknowledgments ? delayMs : 0)
    }
    return this.#consumer.claim(options?.signal)
  }

  recycle(bytes: Uint8Array): void {
    if (!bytes) checkType('bytes', bytes, 'bytes')
    this.#pool.give(bytes)
  }

  // `pipe()` reads this property to recognise a duplex, so only iteration claims the consumer.
  get source(): AsyncIterable<Uint8Array> {
    return (async function* bytesOf(channel: DuplexChannel) {
      for await (const { bytes } of channel.receive()) yield bytes
    })(this)
  }

  async sink(source: AsyncIterable<Bytes> | Iterable<Bytes>): Promise<void> {
    checkSource(source)
    try {
      for await (const message of source) await this.send(message)
      await this.flush()
    } catch (error) {
      this.abort(errorOf(error))
      throw error
    }
    this.#refusal ??= new BulkClosedError(this.purpose)
    this.#sendingEnded = true
    this.#step({ type: 'end' })
    if (this.#consumer.state === 'gone') await this.close()
  }

  async close(options?: AbortOptions): Promise<void> {
    const signal = signalOf('close', options)
    if (this.#end !== undefined) return
    const abort = (): void =>
      this.abort(signal?.reason instanceof Error ? signal.reason : new Error('close was aborted'))
    if (signal?.aborted === true) abort()
    else signal?.addEventListener('abort', abort)
    this.#refusal ??= new BulkClosedError(this.purpose)
    this.#step({ type: 'close' })
    if (this.#consumer.state !== 'active') this.#queue.discard()
    try {
      await this.#over.promise
    } finally {
      signal?.removeEventListener('abort', abort)
    }
    signal?.throwIfAborted()
  }

  abort(reason: Error): void {
    if (this.#end !== undefined) return
    this.#abortReason = reason
    this.#step({ type: 'abort' })
  }

  stats(): BulkStats {
    return this.#session.counts
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.close()
  }

  // ---- the session

  #step(input: SessionInput<SendTicket>, mayWait = false): void {
    if (!this.#performAll(this.#session.step(input, this.#deps.clock.now()))) return
    return mayWait ? this.#advanceSoon() : this.#advance()
  }

  #execute(effects: readonly SessionEffect<SendTicket>[]): void {
    if (this.#performAll(effects)) this.#advance()
  }

  /**
   * Defers the work to once per event loop iteration. Each run may send a frame to the peer, and
   * one iteration can bring a hundred TLS records. See `bench links`.
   */
  #advanceSoon(): void {
    if (this.#isAdvanceScheduled) return
    this.#isAdvanceScheduled = true
    setImmediate(() => {
      this.#isAdvanceScheduled = false
      this.#advance()
    })
  }

  /** Settles flushes, sends frames and sets the timer after the latest steps. */
  #advance(): void {
    this.#flushes.settle()
    const now = this.#deps.clock.now()
    this.#links.pump(this.#session, now)
    this.#timer.set(this.#session.nextDeadline(), now)
    this.#pool.trim(now)
  }

  /**
   * Executes effects.
   * @returns false if an outer call is running and will execute them
   */
  #performAll(effects: readonly SessionEffect<SendTicket>[]): boolean {
    this.#effects.push(...effects)
    if (this.#performing) return false
    this.#performing = true
    try {
      for (
        let effect = this.#effects.shift();
        effect !== undefined;
        effect = this.#effects.shift()
      ) {
        this.#perform(effect)
      }
    } finally {
      this.#performing = false
    }
    return true
  }

  #perform(effect: SessionEffect<SendTicket>): void {
    switch (effect.type) {
      case 'accepted':
        return effect.message.accept()
      case 'rejected':
        return effect.message.reject(this.#refusal ?? new BulkClosedError(this.purpose))
      case 'released':
        return effect.message.release()
      case 'deliver':
        return this.#queue.push({ priority: effect.priority, bytes: effect.bytes })
      case 'peer-ended':
        return this.#queue.end()
      case 'connect':
        return this.#connect(effect.link, effect.path)
      case 'disconnect':
        return this.#links.drop(effect.link)
      case 'opened':
        this.#wasOpen = true
        return this.#opened.resolve()
      case 'link-up':
      case 'link-down':
        this.emit(effect.type, effect)
        return
      case 'suspended':
        this.emit('suspended', { since: effect.since })
        return
      case 'resumed':
        this.emit('resumed', { gapMs: effect.gapMs })
        return
      case 'over':
        return this.#finish(effect.end, effect.unreleased)
    }
  }

  // ---- links

  #connect(number: number, path: number): void {
    const target = this.#paths.get(path)
    if (target === undefined) {
      // A `link-up` or `link-down` listener may have removed the path meanwhile.
      const why = 'the path was removed'
      return this.#step({ type: 'disconnected', link: number, why })
    }
    this.#links.connect(number, target, {
      connected: (duplex) => {
        this.#listen(number, new ChannelLink(duplex, target.key, this.#deps.paceFrames))
        this.#step({ type: 'connected', link: number, ...target.rankOf?.(duplex) })
      },
      failed: ({ message: why, code }) =>
        this.#step({ type: 'disconnected', link: number, why, isRefused: code === 'ECONNREFUSED' }),
    })
  }

  #listen(number: number, link: ChannelLink): void {
    this.#links.add(number, link)
    const gone = (why: string): void => {
      this.#links.delete(number)
      this.#step({ type: 'disconnected', link: number, why })
    }
    link.listen({
      frame: (frame: WireFrame) => {
        if (frame.type !== 'hello') {
          const now = this.#deps.clock.now()
          this.#performAll(this.#session.step({ type: 'frame', link: number, frame }, now))
          return
        }
        link.destroy()
        gone('the peer sent a second hello')
      },
      read: () => this.#advanceSoon(),
      writable: () => this.#advance(),
      gone,
    })
  }

  // ---- the end

  #finish(end: SessionEnd, unreleased: readonly SendTicket[]): void {
    const error = endErrorOf(end, this, this.#wasOpen, this.#links.failure)
    this.#end = end
    const failed = end.by === 'loss' || end.by === 'refusal' || end.by === 'peer-abort'
    const refusal = failed ? error : undefined
    this.#refusal = refusal ?? new BulkClosedError(this.purpose, { cause: this.#abortReason })
    if (end.by === 'abort' || end.by === 'peer-abort') this.#queue.discard()
    this.#queue.end(end.by === 'abort' ? this.#refusal : error)
    this.#flushes.reject(this.#refusal)
    this.#opened.reject(this.#refusal)
    this.#links.letGo(this.#session, this.#deps.clock)
    // No step follows a frame that ends its link, and the timer would keep the process alive.
    this.#timer.set(undefined, this.#deps.clock.now())
    for (const ticket of unreleased) ticket.release()
    const reason = end.by === 'abort' ? this.#abortReason : error
    this.emit('closed', reason === undefined ? {} : { reason })
    if (failed) this.#over.reject(this.#refusal)
    else this.#over.resolve()
  }
}
