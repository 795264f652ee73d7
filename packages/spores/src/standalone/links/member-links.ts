/**
 * Keeps a channel open to every other member of a store, and provides message transports over
 * them. Each member dials each other, so no rule has to choose between two connections.
 */
import assert from 'node:assert'
import type { BulkChannelProvider, Clock, Logger, NodeId } from '@mycelium/interface'
import { warnOnce } from '@mycelium/interface/arguments'
import { pause } from '@mycelium/interface/system'
import { type IdleKeepAliveRule, PeerKeyError } from '@mycelium/rhizomorph'
import type { TransportSource } from '../../transports.ts'
import { LinkTransport } from './link-transport.ts'
import { MemberLink } from './member-link.ts'

export const LINK_PURPOSE = 'store/1'
/** The first delay before a member is dialled again. It doubles up to the maximum. */
const REDIAL_MS_MIN = 50
const REDIAL_MS_MAX = 2_000
/** The limits of a transport, unless it sets its own. They are those of a fabric. */
const TRANSPORT_DEFAULTS = { messageBytesMax: 256 * 1_024, handlersMax: 32 } as const

/**
 * Lets a link be pinged only after a second of silence, and by one end. The other end waits longer,
 * so it hears that ping first. A silent link is dropped as soon as without this rule.
 */
export const pingWhenSilent =
  (self: NodeId): IdleKeepAliveRule =>
  ({ remote, purpose }) => {
    if (purpose !== LINK_PURPOSE) return undefined
    return self < remote ? 1_000 : 1_200
  }

export interface MemberLinksDeps {
  readonly clock: Clock
  readonly logger: Logger
  readonly channels: BulkChannelProvider
  /**
   * Returns why a dial has failed, in words for the user.
   * @default the words for a member
   */
  readonly explain?: (peer: NodeId, error: Error) => string
}

export class MemberLinks implements TransportSource {
  readonly #deps: MemberLinksDeps
  readonly #self: NodeId
  readonly #transports = new Map<string, LinkTransport>()
  readonly #outbound = new Map<NodeId, MemberLink>()
  /** Why each member that is not connected could not be dialled. */
  readonly #failures = new Map<NodeId, string>()
  /** Aborting one ends the delay before that member's next dial. */
  readonly #delays = new Map<NodeId, AbortController>()
  /** The loops that dial, by member. */
  readonly #dialling = new Map<NodeId, Promise<void>>()
  #wanted: readonly NodeId[] = []
  #running: AbortSignal | undefined

  constructor(deps: MemberLinksDeps, self: NodeId) {
    this.#deps = deps
    this.#self = self
  }

  transport(name: string, init?: Parameters<TransportSource['transport']>[1]): LinkTransport {
    const deps = { clock: this.#deps.clock, self: this.#self, outbound: this.#outbound }
    const transport = new LinkTransport(deps, { ...TRANSPORT_DEFAULTS, ...init, name })
    this.#transports.set(name, transport)
    return transport
  }

  /** Returns a transport that was created before. */
  transportOf(name: string): LinkTransport {
    const transport = this.#transports.get(name)
    assert(transport !== undefined, `the transport ${name} exists`)
    return transport
  }

  peers(): readonly NodeId[] {
    return [...this.#outbound.keys()]
  }

  /** Returns why the last dial of a member failed, unless it is connected. */
  failureOf(peer: NodeId): string | undefined {
    return this.#failures.get(peer)
  }

  /** Dials and accepts links. Resolves once `signal` has aborted and the channels have stopped. */
  async run(signal: AbortSignal): Promise<void> {
    this.#running = signal
    this.want(this.#wanted)
    await this.#accept()
    await Promise.all(this.#dialling.values())
  }

  /** Sets the members to dial. A link to any other lasts until it breaks. */
  want(peers: readonly NodeId[]): void {
    this.#wanted = peers
    for (const peer of peers) this.#startDialling(peer)
  }

  #startDialling(peer: NodeId): void {
    if (this.#running === undefined || this.#dialling.has(peer)) return
    const dialling = this.#dial(peer, this.#running)
    this.#dialling.set(
      peer,
      dialling.finally(() => this.#dialling.delete(peer)),
    )
  }

  async #accept(): Promise<void> {
    for await (const channel of this.#deps.channels.accept(LINK_PURPOSE)) {
      this.#delays.get(channel.remote)?.abort()
      this.#startDialling(channel.remote)
      void this.#read(new MemberLink(channel))
    }
  }

  /** Keeps a link to one member. Resolves once `signal` has aborted and the link has ended. */
  async #dial(peer: NodeId, signal: AbortSignal): Promise<void> {
    const { clock, channels } = this.#deps
    for (let delayMs = REDIAL_MS_MIN; !signal.aborted;) {
      const delay = new AbortController()
      this.#delays.set(peer, delay)
      const channel = await channels.open(peer, LINK_PURPOSE, { signal }).catch((error: Error) => {
        if (!signal.aborted) this.#failed(peer, error)
      })
      if (channel !== undefined) await this.#use(new MemberLink(channel))
      delayMs = channel === undefined ? Math.min(2 * delayMs, REDIAL_MS_MAX) : REDIAL_MS_MIN
      await pause(delayMs, AbortSignal.any([signal, delay.signal]), clock)
      if (!this.#wanted.includes(peer) && !delay.signal.aborted) return
    }
  }

  #failed(peer: NodeId, error: Error): void {
    const why = (this.#deps.explain ?? explainToMember)(peer, error)
    if (this.#failures.get(peer) !== why) this.#deps.logger.log('warn', why, { peer })
    this.#failures.set(peer, why)
  }

  async #use(link: MemberLink): Promise<void> {
    const { peer } = link
    this.#failures.delete(peer)
    this.#outbound.set(peer, link)
    for (const transport of this.#transports.values()) transport.announce('peer:up', peer)
    await this.#read(link)
  }

  async #read(link: MemberLink): Promise<void> {
    const { peer } = link
    const why = await link.read((frame) =>
      this.#transports.get(frame.transport)?.receive(link, frame),
    )
    const isOutbound = this.#outbound.get(peer) === link && this.#outbound.delete(peer)
    for (const transport of this.#transports.values()) {
      transport.ended(link, why)
      if (isOutbound) transport.announce('peer:down', peer)
    }
    if (isOutbound) this.#deps.logger.log('info', 'member disconnected', { peer, why: why.message })
  }
}

function explainToMember(peer: NodeId, error: Error): string {
  if (!(error.cause instanceof PeerKeyError)) return error.message
  const why = `${peer} has another secret, or another address`
  warnOnce('MYCELIUM_MISUSE', `the store's member ${why}`)
  return why
}
