import type { Duplex } from 'node:stream'
import type { AbortOptions, Clock, NodeId, Random } from '@mycelium/interface'
import { checkType } from '@mycelium/interface/arguments'
import { signalOf } from './arguments.ts'
import type { ChannelConfig, ChannelDeps } from './channel-config.ts'
import { ChannelLink, type FramePacer } from './channel-link.ts'
import { encodeRefusal, type Hello } from './channel-wire.ts'
import type { RefusalReason } from './core/session-types.ts'
import { DuplexChannel } from './duplex-channel.ts'
import type { LinkedChannel } from './linked-channel.ts'

/** The accept backlog of one listener, as specified by BulkChannelProvider. */
export const UNACCEPTED_MAX = 16
/** The maximum number of connections that have not sent a hello. More are closed at once. */
export const GREETING_MAX = 64
/** How many ended sessions are remembered. */
const ENDED_MAX = 1_024

/** The authenticated peer of a connection, and what the connection may be used for. */
export interface Authenticated {
  readonly node: NodeId
  /** Restricts the connection to one session and purpose. If absent, any is allowed. */
  readonly session?: { readonly key: string; readonly purpose: string }
}

/** Returns why a connection may not be used by the node that its hello names, if it may not. */
export type Admission = (from: NodeId) => RefusalReason | undefined

interface Listener {
  readonly prefix: string
  offer(channel: DuplexChannel): boolean
}

/** The accepting side of a provider. It reads each hello and finds or creates the session. */
export class ChannelAcceptor {
  readonly #clock: Clock
  readonly #random: Random
  readonly #paceFrames: FramePacer | undefined
  readonly #idleKeepAlive: ChannelDeps['idleKeepAlive']
  readonly #local: NodeId
  readonly #config: ChannelConfig
  readonly #greeting = new Set<ChannelLink>()
  readonly #sessions = new Map<string, DuplexChannel>()
  /** The keys of recently ended sessions, oldest first. */
  readonly #ended = new Set<string>()
  readonly #listeners = new Set<Listener & { stop(): void }>()
  #isStopped = false

  constructor(deps: ChannelDeps, local: NodeId, config: ChannelConfig) {
    this.#clock = deps.clock
    this.#random = deps.random
    this.#paceFrames = deps.paceFrames
    this.#idleKeepAlive = deps.idleKeepAlive
    this.#local = local
    this.#config = config
  }

  /**
   * Takes a new connection with the display name `name`. Without `authenticated`, the peer's
   * claimed identity is trusted, which is safe only if the operating system restricts who can
   * connect.
   */
  handle(duplex: Duplex, name: string, authenticated?: Authenticated | Admission): void {
    if (this.#greeting.size >= GREETING_MAX) {
      duplex.on('error', () => {}) // errors of a rejected connection do not matter
      duplex.destroy()
      return
    }
    const link = new ChannelLink(duplex, name, this.#paceFrames)
    this.#greeting.add(link)
    const late = (): void => {
      this.#greeting.delete(link)
      link.destroy()
    }
    const cancel = this.#clock.schedule(this.#clock.now() + this.#config.connectMs, late)
    const greeted = (): void => {
      cancel()
      this.#greeting.delete(link)
    }
    link.listen({
      frame: (frame) => {
        greeted()
        if (frame.type !== 'hello') return link.destroy()
        const refusal = this.#greet(link, frame, authenticated)
        if (refusal === undefined) return
        link.write([encodeRefusal(refusal)])
        link.end()
      },
      read: () => {},
      writable: () => {},
      gone: greeted,
    })
  }

  /** See {@link BulkChannelProvider.accept}. Listens from the call on, until left or aborted. */
  accept(prefix: string, options?: AbortOptions): AsyncGenerator<LinkedChannel, void, undefined> {
    checkType('prefix', prefix, 'string')
    const signal = signalOf('accept', options)
    const listener = new ChannelListener(prefix, () => {
      this.#listeners.delete(listener)
      signal?.removeEventListener('abort', abort)
    })
    const abort = (): void => listener.fail(signal?.reason)
    this.#listeners.add(listener)
    if (signal?.aborted === true) abort()
    else signal?.addEventListener('abort', abort)
    if (this.#isStopped) listener.stop()
    return listener
  }

  /** Ends the listeners and aborts the channels. */
  async stop(reason: Error): Promise<void> {
    this.#isStopped = true
    for (const listener of [...this.#listeners]) listener.stop()
    for (const link of this.#greeting) link.destroy()
    this.#greeting.clear()
    const channels = [...this.#sessions.values()]
    for (const channel of channels) channel.abort(reason)
    await Promise.all(channels.map(async (channel) => await channel.ended()))
  }

  #greet(
    link: ChannelLink,
    hello: Hello,
    authenticated: Authenticated | Admission | undefined,
  ): RefusalReason | undefined {
    const remote = hello.from as NodeId
    if (hello.to !== this.#local) return 'not-allowed'
    const key = sessionKeyOf(hello.sessionId)
    if (typeof authenticated === 'function') {
      const refusal = authenticated(remote)
      if (refusal !== undefined) return refusal
    } else if (authenticated !== undefined && !isFor(authenticated, hello, key)) {
      return 'not-allowed'
    }
    const known = this.#sessions.get(key)
    if (known !== undefined) {
      if (known.remote !== remote) return 'unknown-session'
      known.attach(link, hello)
      return undefined
    }
    if (!hello.fresh || this.#ended.has(key)) return 'unknown-session'
    const listener = this.#listenerFor(hello.purpose)
    if (listener === undefined) return 'no-listener'
    if (this.#sessions.size >= this.#config.sessionsMax) return 'queue-full'
    const channel = this.#makeChannel(hello, remote)
    if (!listener.offer(channel)) return 'queue-full'
    this.#sessions.set(key, channel)
    void channel.ended().then(() => this.#forget(key))
    channel.attach(link, hello)
    return undefined
  }

  /** Returns true if a listener exists for this purpose. */
  expects(purpose: string): boolean {
    return this.#listenerFor(purpose) !== undefined
  }

  /** Returns true if a session with this key exists. See {@link sessionKeyOf}. */
  has(key: string): boolean {
    return this.#sessions.has(key)
  }

  /** The channels that have not ended. */
  get channels(): readonly DuplexChannel[] {
    return [...this.#sessions.values()]
  }

  /** Remembers an ended session, so that a delayed hello cannot start it again. */
  #forget(key: string): void {
    this.#sessions.delete(key)
    this.#ended.add(key)
    const [oldest] = this.#ended
    if (this.#ended.size > ENDED_MAX && oldest !== undefined) this.#ended.delete(oldest)
  }

  /** Returns the listener with the longest matching prefix. */
  #listenerFor(purpose: string): Listener | undefined {
    return [...this.#listeners]
      .filter(({ prefix }) => purpose.startsWith(prefix))
      .sort((a, b) => b.prefix.length - a.prefix.length)[0]
  }

  #makeChannel(hello: Hello, remote: NodeId): DuplexChannel {
    const { sessionId, purpose } = hello
    const config = {
      ...this.#config,
      role: 'acceptor' as const,
      messageBytesMax: Math.min(this.#config.messageBytesMax, hello.messageBytesMax),
      bufferBytesMax: Math.min(this.#config.bufferBytesMax, hello.bufferBytesMax),
    }
    const deps = { clock: this.#clock, random: this.#random, idleKeepAlive: this.#idleKeepAlive }
    return new DuplexChannel(deps, { local: this.#local, remote, purpose, sessionId }, config)
  }
}

/** Returns a session ID as a string, for use as a map key. */
export function sessionKeyOf(sessionId: Uint8Array): string {
  return Buffer.from(sessionId).toString('hex')
}

function isFor({ node, session }: Authenticated, hello: Hello, key: string): boolean {
  if (node !== hello.from) return false
  return session === undefined || (session.key === key && session.purpose === hello.purpose)
}

/** The queue of incoming channels for one purpose prefix. */
class ChannelListener implements AsyncGenerator<LinkedChannel, void, undefined>, Listener {
  readonly prefix: string
  readonly #onEnd: () => void
  readonly #channels: DuplexChannel[] = []
  readonly #takers: PromiseWithResolvers<IteratorResult<LinkedChannel, void>>[] = []
  #end: { readonly error?: unknown } | undefined

  constructor(prefix: string, onEnd: () => void) {
    this.prefix = prefix
    this.#onEnd = onEnd
  }

  offer(channel: DuplexChannel): boolean {
    const taker = this.#takers.shift()
    if (taker !== undefined) {
      taker.resolve({ value: channel, done: false })
      return true
    }
    if (this.#channels.length >= UNACCEPTED_MAX) return false
    this.#channels.push(channel)
    return true
  }

  async next(): Promise<IteratorResult<LinkedChannel, void>> {
    for (let next = this.#channels.shift(); next !== undefined; next = this.#channels.shift()) {
      if (next.state !== 'closed') return { value: next, done: false } // its peer may have gone
    }
    const end = this.#end
    if (end !== undefined) {
      this.#end = {}
      if (end.error !== undefined) return await Promise.reject<never>(end.error)
      return { value: undefined, done: true }
    }
    const taker = Promise.withResolvers<IteratorResult<LinkedChannel, void>>()
    this.#takers.push(taker)
    return await taker.promise
  }

  async return(): Promise<IteratorResult<LinkedChannel, void>> {
    this.stop()
    return { value: undefined, done: true }
  }

  async throw(error: unknown): Promise<IteratorResult<LinkedChannel, void>> {
    this.stop()
    throw error
  }

  [Symbol.asyncIterator](): this {
    return this
  }

  async [Symbol.asyncDispose](): Promise<void> {
    this.stop()
  }

  stop(): void {
    this.#finish({})
  }

  fail(error: unknown): void {
    this.#finish({ error })
  }

  #finish(end: { readonly error?: unknown }): void {
    if (this.#end !== undefined) return
    const [first, ...others] = this.#takers.splice(0)
    this.#end = first === undefined ? end : {}
    if (end.error === undefined) first?.resolve({ value: undefined, done: true })
    else first?.reject(end.error)
    for (const other of others) other.resolve({ value: undefined, done: true })
    for (const channel of this.#channels.splice(0))
      channel.abort(new Error('the listener stopped before accepting it'))
    this.#onEnd()
  }
}
