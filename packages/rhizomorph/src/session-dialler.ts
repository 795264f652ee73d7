import { isIP } from 'node:net'
import type { Duplex } from 'node:stream'
import { unlessAborted } from '@mycelium/interface/system'
import type { LinkSocket } from './link-socket.ts'
import type { NodeId, Random } from '@mycelium/interface'
import type { ChannelPath } from './channel-links.ts'
import { LINKS_MAX, SESSION_ID_BYTES } from './core/session-constants.ts'
import type { LinkRank } from './core/session-types.ts'
import type { DirectAttempts } from './direct-attempts.ts'
import { LinkProofError, PeerKeyError } from './errors.ts'
import type { LinkPeer } from './link-peer.ts'
import type { IntroductionAnswer } from './introduction-wire.ts'
import { RELAY_READY } from './link-relays.ts'
import { encodeLinkProof, exporterOf, macOf, readExactly, resumeSecretOf } from './link-proof.ts'
import { pathNameOf, type TlsAddress } from './tls-address.ts'
import { dialTls, refuse, type TlsInit, type TlsTarget } from './tls-sockets.ts'

/** The most relays at which the two ends of a session meet. The second is for when one fails. */
const RENDEZVOUS_MAX = 2
/** Such a link ranks after all direct ones, so it is only a spare once one of those works. */
const RENDEZVOUS_RANK = 4

const LOOPBACK = /^(?:127\..*|::1|\[::1\]|localhost)$/

/** Requests a relay token over the fabric. */
export type AskRelay = (
  relay: NodeId,
  id: Uint8Array,
  options: { readonly signal: AbortSignal },
) => Promise<IntroductionAnswer>

export interface SessionDiallerDeps {
  readonly random: Random
  readonly tls: TlsInit
  /** Identifies the peer by its certificate. */
  readonly peerOf: (socket: LinkSocket) => LinkPeer | undefined
  readonly askRelay: AskRelay
  /** Meets the peer at a relay, and resolves to a stream that leads to it. */
  readonly meet?: (relay: NodeId, signal: AbortSignal) => Promise<Duplex>
  readonly attempts: DirectAttempts
  /** Returns those of this machine's addresses that are not wired. */
  readonly spareAmong: (addresses: readonly string[]) => readonly string[]
}

export interface SessionDiallerInit {
  readonly local: NodeId
  readonly remote: NodeId
  readonly session: Uint8Array
  readonly purpose: string
  /** The token for the first link. */
  readonly token: Uint8Array
  /** The maximum number of direct links. Spare and relayed links are additional. */
  readonly linksMax: number
  readonly linksMin?: number
  /** Returns the source addresses for links. If empty, the system chooses. */
  readonly localAddresses: () => readonly string[]
  /** If set, only the path with this name is used. */
  readonly link: string | undefined
}

/** The current relays and links, which affect the choice of paths. */
export interface PathsNow {
  readonly relays: readonly NodeId[]
  /** The relays to which this end can connect. */
  readonly meetsAt?: readonly NodeId[]
  /** Names of the links that work. */
  readonly up: readonly string[]
}

/** Dials the links of one session: the first with its token, the rest with the derived secret. */
export class SessionDialler {
  readonly #deps: SessionDiallerDeps
  readonly #init: SessionDiallerInit
  readonly #established = Promise.withResolvers<void>()
  #secret: Uint8Array | undefined
  /** The names of the direct paths. */
  #direct: readonly string[] = []
  /**
   * True once a direct link has worked. The session then never falls back on a rendezvous, whose
   * attempts would hide that the peer's process has ended.
   */
  #wasDirect = false

  constructor(deps: SessionDiallerDeps, init: SessionDiallerInit) {
    this.#deps = deps
    this.#init = init
    this.#established.promise.catch(() => {}) // nobody may be waiting
  }

  /** Signals that the first link works, so that others may follow. */
  established(): void {
    this.#established.resolve()
  }

  failed(reason: Error): void {
    this.#established.reject(reason)
  }

  /**
   * Returns the paths to the peer: direct, WebSocket and relayed. WebSockets and rendezvous are
   * fallbacks. No new one is offered while a direct link works, and each waits until all direct
   * paths have failed. This is decided here, not in the session, because channels share failures.
   */
  paths(answer: IntroductionAnswer, { relays, meetsAt = [], up }: PathsNow): ChannelPath[] {
    const { linksMax, link } = this.#init
    const isWanted = ({ key }: ChannelPath): boolean => link === undefined || key === link
    const { webSockets = [], spareHosts = [] } = answer
    const hosts = withoutLoopback(answer.hosts, (host) => host)
    // Each kind has its own limit, so that working spare links never displace a failed wired path.
    const pathsTo = (isSpare: boolean): readonly ChannelPath[] => {
      const some = hosts.filter((host) => spareHosts.includes(host) === isSpare)
      return this.#bestFirst(this.#directPaths(some, answer), up).slice(0, linksMax)
    }
    const [wired, spare] = [pathsTo(false).filter(isWanted), pathsTo(true).filter(isWanted)]
    const direct = [...wired, ...spare]
    this.#direct = direct.map(({ key }) => key)
    const isDirect = this.#direct.some((key) => up.includes(key))
    const fallback = withoutLoopback(webSockets, (address) => new URL(address).hostname)
      .filter((address) => !isDirect || up.includes(address))
      .slice(0, linksMax)
      .map((address) => this.#webSocketPath(address))
    this.#wasDirect ||= isDirect
    const shared = meetsAt
      .filter((relay) => !this.#wasDirect && answer.meetsAt?.includes(relay))
      .slice(0, RENDEZVOUS_MAX)
    const others = [
      ...fallback,
      ...shared.map((relay) => this.#rendezvousPath(relay)),
      ...relays.filter((relay) => !shared.includes(relay)).map((relay) => this.#relayedPath(relay)),
    ]
    const more = [...others, ...this.#repeated(wired.length > 0 ? wired : spare)]
    return [...direct, ...more.filter(isWanted)].slice(0, LINKS_MAX)
  }

  /** Returns further connections over the paths that have not failed, up to `linksMin` in all. */
  #repeated(direct: readonly ChannelPath[]): readonly ChannelPath[] {
    const { linksMin = 1 } = this.#init
    const usable = direct.filter(({ key }) => !this.#deps.attempts.hasFailed(key))
    return Array.from({ length: linksMin }, (_, turn) =>
      usable.map((path) => ({ ...path, key: `${path.key} #${turn + 1}` })),
    )
      .flat()
      .slice(usable.length, linksMin)
  }

  /**
   * Sorts working paths first and failed ones last. Some addresses, such as those of the peer's
   * containers, are unreachable from here.
   */
  #bestFirst(paths: readonly ChannelPath[], up: readonly string[]): readonly ChannelPath[] {
    const { attempts } = this.#deps
    const rankOf = ({ key }: ChannelPath): number =>
      up.includes(key) ? 0 : attempts.hasFailed(key) ? 2 : 1
    return paths.toSorted((one, other) => rankOf(one) - rankOf(other))
  }

  /** Pairs each local address with each of the peer's. The first pairs share no address. */
  #directPaths(hosts: readonly string[], answer: IntroductionAnswer): readonly ChannelPath[] {
    const { port } = answer
    const own = this.#init.localAddresses()
    if (own.length === 0) return hosts.map((host) => this.#directPath({ host, port }, answer))
    return own.flatMap((_, turn) =>
      hosts.flatMap((host, index) => {
        const localAddress = own[(index + turn) % own.length] ?? ''
        const isPossible = [0, isIP(localAddress)].includes(isIP(host))
        return isPossible ? this.#directPath({ host, port, localAddress }, answer) : []
      }),
    )
  }

  /**
   * Each end that is not wired raises the rank of a path's links by one. A source address that the
   * owner has chosen counts as wired, since a second uplink is often a radio.
   */
  #directPath(target: TlsAddress, { spareHosts }: IntroductionAnswer): ChannelPath {
    const key = pathNameOf(target)
    const connect: ChannelPath['connect'] = async ({ signal }) => {
      const dial = async (): Promise<LinkSocket> => await this.#dialPeer(target, signal)
      return await this.#prove(await this.#deps.attempts.make(key, dial, signal), signal)
    }
    const rankOf: ChannelPath['rankOf'] = ({ localAddress = '' }) => {
      const near = target.localAddress === undefined ? this.#deps.spareAmong([localAddress]) : []
      const far = spareHosts?.includes(target.host) ? 1 : 0
      return { rank: 1 + near.length + far, isRankShared: spareHosts !== undefined }
    }
    return { key, connect, rankOf }
  }

  #webSocketPath(address: string): ChannelPath {
    const connect: ChannelPath['connect'] = async ({ signal }) => {
      await this.#deps.attempts.allFailed(() => this.#direct, signal)
      const { dialWebSocket } = await import('./web-sockets.ts')
      return await this.#connectThrough(await dialWebSocket(address, signal), signal)
    }
    return { key: address, connect }
  }

  #rendezvousPath(relay: NodeId): ChannelPath {
    const connect: ChannelPath['connect'] = async ({ signal }) => {
      await this.#deps.attempts.allFailed(() => this.#direct, signal)
      const outer = await this.#deps.meet?.(relay, signal)
      if (outer === undefined) throw new LinkProofError(`this end cannot use ${relay}`)
      return await this.#connectThrough(outer, signal)
    }
    const rankOf = (): LinkRank => ({ rank: RENDEZVOUS_RANK, isRankShared: true })
    return { key: `through ${relay}`, connect, rankOf }
  }

  #relayedPath(relay: NodeId): ChannelPath {
    const connect: ChannelPath['connect'] = async ({ signal }) =>
      await this.#connectThrough(await this.#dialRelay(relay, signal), signal)
    return { key: `through ${relay}`, connect }
  }

  async #connectThrough(outer: Duplex, signal: AbortSignal): Promise<LinkSocket> {
    try {
      return await this.#prove(await this.#dialPeer({ socket: outer }, signal), signal)
    } catch (error) {
      refuse(outer)
      throw error
    }
  }

  async #dialPeer(target: TlsTarget, signal: AbortSignal): Promise<LinkSocket> {
    const { remote, purpose } = this.#init
    return await this.#dial(remote, target, purpose, signal)
  }

  /** Sends the link proof. */
  async #prove(socket: LinkSocket, signal: AbortSignal): Promise<LinkSocket> {
    try {
      socket.write(await this.#proof(socket, signal))
      return socket
    } catch (error) {
      refuse(socket)
      throw error
    }
  }

  /** Dials a node. If a delegate answers, its delegation must cover `purpose`. */
  async #dial(
    node: NodeId,
    target: TlsTarget,
    purpose: string,
    signal: AbortSignal,
  ): Promise<LinkSocket> {
    const check = (socket: LinkSocket): void => {
      const peer = this.#deps.peerOf(socket)
      const isForThis = purpose.startsWith(peer?.delegation?.purpose ?? '')
      if (peer?.node !== node || !isForThis) throw new PeerKeyError(node)
      if (peer.untimely !== undefined)
        throw new Error(`the certificate of a process on ${node} ${peer.untimely}`)
    }
    return await dialTls(target, this.#deps.tls, check, signal)
  }

  async #proof(socket: LinkSocket, signal: AbortSignal): Promise<Uint8Array> {
    const { local: from, remote: to, session: id, token } = this.#init
    const exporter = exporterOf(socket)
    if (this.#secret === undefined) {
      this.#secret = resumeSecretOf(token, exporter)
      const mac = macOf(token, { purpose: 'introduce', id }, { from, to }, exporter)
      return encodeLinkProof({ purpose: 'introduce', id, mac })
    }
    const secret = this.#secret
    await unlessAborted(this.#established.promise, signal)
    const mac = macOf(secret, { purpose: 'resume', id }, { from, to }, exporter)
    return encodeLinkProof({ purpose: 'resume', id, mac })
  }

  /** Opens a connection to the peer through a relay. */
  async #dialRelay(relay: NodeId, signal: AbortSignal): Promise<LinkSocket> {
    const { local: from } = this.#init
    const id = this.#deps.random.bytes(SESSION_ID_BYTES)
    const { token, hosts, port } = await this.#deps.askRelay(relay, id, { signal })
    const [host] = hosts
    if (token === undefined || host === undefined) {
      throw new LinkProofError(`${relay} gave no token or address for relaying`)
    }
    const socket = await this.#dial(relay, { host, port }, '', signal)
    try {
      const exporter = exporterOf(socket)
      const mac = macOf(token, { purpose: 'relay', id }, { from, to: relay }, exporter)
      socket.write(encodeLinkProof({ purpose: 'relay', id, mac }))
      const [status] = await readExactly(socket, RELAY_READY.byteLength, signal)
      if (status !== RELAY_READY[0])
        throw new LinkProofError(`${relay} did not relay the connection`)
      return socket
    } catch (error) {
      refuse(socket)
      throw error
    }
  }
}

/** Filters out loopback addresses, unless there are no others. */
export function withoutLoopback(
  addresses: readonly string[],
  hostOf: (address: string) => string,
): readonly string[] {
  const outside = addresses.filter((address) => !LOOPBACK.test(hostOf(address)))
  return outside.length > 0 ? outside : addresses
}
