import type { Duplex } from 'node:stream'
import type { Clock, MonotonicMs, NodeId } from '@mycelium/interface'
import { errorOf } from '@mycelium/interface/errors'
import type { ChannelLink } from './channel-link.ts'
import { encodeFrame, encodeHello } from './channel-wire.ts'
import type { Session } from './core/session.ts'
import type { LinkFrame, LinkRank } from './core/session-types.ts'
import { PeerKeyError } from './errors.ts'
import type { SendTicket } from './send-ticket.ts'

/** How long a closed channel waits until the peer has read its last frame. */
const LINGER_MS = 1_000

/** One network path to the peer. */
export interface ChannelPath {
  /** Identifies the path: equal keys mean the same path. */
  readonly key: string
  /** The path's weight relative to other paths, above 0. If absent, measurements decide. */
  readonly weight?: number
  /** Opens a new connection, authenticated if the transport supports that. */
  connect(options: { readonly signal: AbortSignal }): Promise<Duplex>
  /** Returns the rank of a connection that `connect` has opened, from 1 to 255. */
  rankOf?(connection: Duplex & { readonly localAddress?: string | undefined }): LinkRank
}

/** The two ends, the purpose and the session ID of a channel. */
export interface ChannelIdentity {
  readonly local: NodeId
  readonly remote: NodeId
  readonly purpose: string
  readonly sessionId: Uint8Array
}

/** The links of a channel by number, and its pending connection attempts. */
export class ChannelLinks {
  readonly #identity: ChannelIdentity
  readonly #links = new Map<number, ChannelLink>()
  readonly #connecting = new Map<number, AbortController>()
  /** Why an attempt to connect failed: a wrong key if there was one, or else the last reason. */
  failure: Error | undefined

  constructor(identity: ChannelIdentity) {
    this.#identity = identity
  }

  get(number: number): ChannelLink | undefined {
    return this.#links.get(number)
  }

  add(number: number, link: ChannelLink): void {
    this.#links.set(number, link)
  }

  delete(number: number): void {
    this.#links.delete(number)
  }

  /** Drops link `number`, or cancels its connection attempt. */
  drop(number: number): void {
    this.#stopConnecting(number)
    this.#links.get(number)?.destroy()
    this.#links.delete(number)
  }

  /** Writes as many frames as the links accept, batched into few system calls. */
  pump(session: Session<SendTicket>, now: MonotonicMs): void {
    const corked = new Set<ChannelLink>()
    const canTake = (number: number): boolean => this.#links.get(number)?.writable === true
    for (;;) {
      const next = session.poll(now, canTake)
      if (next === undefined) break
      const link = this.#links.get(next.link)
      if (link === undefined) continue // a final frame for a link that is gone
      if (!corked.has(link)) link.cork()
      corked.add(link)
      this.#write(link, next)
    }
    for (const link of corked) link.uncork()
  }

  #write(link: ChannelLink, { frame, message }: LinkFrame<SendTicket>): void {
    if (frame.type === 'hello') {
      const { sessionId, local, remote, purpose } = this.#identity
      return link.write([encodeHello(frame, { sessionId, from: local, to: remote, purpose })])
    }
    message?.hold()
    link.write(encodeFrame(frame), () => message?.letGo())
  }

  /** Sends an ended session's final frames, closes all links and cancels all attempts. */
  letGo(session: Session<SendTicket>, clock: Clock): void {
    for (const number of [...this.#connecting.keys()]) this.#stopConnecting(number)
    const links = new Map(this.#links)
    this.#links.clear()
    for (;;) {
      const last = session.poll(clock.now(), () => true)
      if (last === undefined) break
      const link = links.get(last.link)
      if (link === undefined) continue
      links.delete(last.link)
      this.#write(link, last)
      link.end()
      const cancel = clock.schedule(clock.now() + LINGER_MS, () => link.destroy())
      void link.closed.then(cancel)
    }
    for (const link of links.values()) link.destroy()
  }

  /** Starts `connect`. Neither callback is called after {@link drop} or {@link letGo}. */
  connect(
    number: number,
    { connect }: Pick<ChannelPath, 'connect'>,
    on: {
      readonly connected: (duplex: Duplex) => void
      readonly failed: (error: NodeJS.ErrnoException) => void
    },
  ): void {
    const abort = new AbortController()
    this.#connecting.set(number, abort)
    connect({ signal: abort.signal }).then(
      (duplex) => {
        if (abort.signal.aborted) {
          duplex.destroy()
          return
        }
        this.#connecting.delete(number)
        on.connected(duplex)
      },
      (error: unknown) => {
        if (abort.signal.aborted) return
        this.#connecting.delete(number)
        if (!(this.failure instanceof PeerKeyError)) this.failure = errorOf(error)
        on.failed(errorOf(error))
      },
    )
  }

  #stopConnecting(number: number): void {
    this.#connecting.get(number)?.abort(new Error('the connection is not wanted any more'))
    this.#connecting.delete(number)
  }
}
