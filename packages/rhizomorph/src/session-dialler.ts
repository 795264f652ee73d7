import { isIP } from 'node:net'
import type { Duplex } from 'node:stream'
import type { LinkSocket } from './link-socket.ts'
import type { NodeId, Random } from '@mycelium/interface'
import type { ChannelPath } from './channel-links.ts'
import { LINKS_MAX, SESSION_ID_BYTES } from './core/session-constants.ts'
import type { DirectAttempts } from './direct-attempts.ts'
import { LinkProofError, PeerKeyError } from './errors.ts'
import type { LinkPeer } from './link-peer.ts'
import type { IntroductionAnswer } from './introduction-wire.ts'
import { RELAY_READY } from './link-relays.ts'
import { encodeLinkProof, exporterOf, macOf, readExactly, resumeSecretOf } from './link-proof.ts'
import { nameOfWay, type TlsAddress } from './tls-address.ts'
import { dialTls, refuse, type TlsInit, type TlsTarget } from './tls-sockets.ts'

const LOOPBACK = /^(?:127\..*|::1|\[::1\]|localhost)$/

/** What is asked over the fabric. */
export type AskRelay = (
  relay: NodeId,
  id: Uint8Array,
  options: { readonly signal: AbortSignal },
) => Promise<IntroductionAnswer>

export interface SessionDiallerDeps {
  readonly random: Random
  readonly tls: TlsInit
  /** Who is at the other end, by its certificate. */
  readonly peerOf: (socket: LinkSocket) => LinkPeer | undefined
  readonly askRelay: AskRelay
  readonly attempts: DirectAttempts
}

export interface SessionDiallerInit {
  readonly local: NodeId
  readonly remote: NodeId
  readonly session: Uint8Array
  readonly purpose: string
  /** For the first link. */
  readonly token: Uint8Array
  /** Links to addresses of the peer; beside them those through relays. */
  readonly linksMax: number
  /** Addresses of this machine from which links are made; none: as the system chooses. */
  readonly localAddresses: () => readonly string[]
  /** Only the way with this name. */
  readonly link: string | undefined
}

/** What there is beside the addresses of the peer. */
export interface PathsNow {
  readonly relays: readonly NodeId[]
  /** Names of the links that work. */
  readonly up: readonly string[]
}

/** Makes the connections of one session: the first by its token, the others by what follows. */
export class SessionDialler {
  readonly #deps: SessionDiallerDeps
  readonly #init: SessionDiallerInit
  readonly #established = Promise.withResolvers<void>()
  #secret: Uint8Array | undefined
  /** Names of the direct ways. */
  #direct: readonly string[] = []

  constructor(deps: SessionDiallerDeps, init: SessionDiallerInit) {
    this.#deps = deps
    this.#init = init
    this.#established.promise.catch(() => {}) // nobody may be waiting
  }

  /** The first link works: others may follow. */
  established(): void {
    this.#established.resolve()
  }

  failed(reason: Error): void {
    this.#established.reject(reason)
  }

  /**
   * Ways to the peer: to its addresses, inside WebSockets, and through relays. Those inside
   * WebSockets are a fallback: there are none while a direct link works, but for links that are
   * there already, and each waits until the direct ways have failed. That is decided here and not
   * in the session, because what failed is known beyond one channel.
   */
  paths(answer: IntroductionAnswer, { relays, up }: PathsNow): ChannelPath[] {
    const { linksMax, link } = this.#init
    const isWanted = ({ key }: ChannelPath): boolean => link === undefined || key === link
    const { hosts, port, webSockets = [] } = answer
    const direct = this.#bestFirst(
      this.#directPaths(
        outsideOf(hosts, (host) => host),
        port,
      ),
      up,
    )
      .slice(0, linksMax)
      .filter(isWanted)
    this.#direct = direct.map(({ key }) => key)
    const isDirect = this.#direct.some((key) => up.includes(key))
    const fallback = outsideOf(webSockets, (address) => new URL(address).hostname)
      .filter((address) => !isDirect || up.includes(address))
      .slice(0, linksMax)
      .map((address) => this.#webSocketPath(address))
    const others = [...fallback, ...relays.map((relay) => this.#relayedPath(relay))]
    return [...direct, ...others.filter(isWanted)].slice(0, LINKS_MAX)
  }

  /** Some addresses of a peer lead nowhere from here, as those of its containers. */
  #bestFirst(paths: readonly ChannelPath[], up: readonly string[]): readonly ChannelPath[] {
    const { attempts } = this.#deps
    const rankOf = ({ key }: ChannelPath): number =>
      up.includes(key) ? 0 : attempts.hasFailed(key) ? 2 : 1
    return paths.toSorted((one, other) => rankOf(one) - rankOf(other))
  }

  /** From each of our addresses to each of the peer's; the first ones have none in common. */
  #directPaths(hosts: readonly string[], port: number): readonly ChannelPath[] {
    const own = this.#init.localAddresses()
    if (own.length === 0) return hosts.map((host) => this.#directPath({ host, port }))
    return own.flatMap((_, turn) =>
      hosts.flatMap((host, index) => {
        const localAddress = own[(index + turn) % own.length] ?? ''
        const isPossible = [0, isIP(localAddress)].includes(isIP(host))
        return isPossible ? this.#directPath({ host, port, localAddress }) : []
      }),
    )
  }

  #directPath(target: TlsAddress): ChannelPath {
    const key = nameOfWay(target)
    const connect: ChannelPath['connect'] = async ({ signal }) => {
      const dial = async (): Promise<LinkSocket> => await this.#dialPeer(target, signal)
      return await this.#prove(await this.#deps.attempts.make(key, dial, signal), signal)
    }
    return { key, connect }
  }

  #webSocketPath(address: string): ChannelPath {
    const connect: ChannelPath['connect'] = async ({ signal }) => {
      await this.#deps.attempts.allFailed(() => this.#direct, signal)
      const { dialWebSocket } = await import('./web-sockets.ts')
      return await this.#connectThrough(await dialWebSocket(address, signal), signal)
    }
    return { key: address, connect }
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

  /** Says what the connection is for. */
  async #prove(socket: LinkSocket, signal: AbortSignal): Promise<LinkSocket> {
    try {
      socket.write(await this.#proof(socket, signal))
      return socket
    } catch (error) {
      refuse(socket)
      throw error
    }
  }

  /** `purpose`: a delegate of the node must be one for this. */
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
    await orAborted(this.#established.promise, signal)
    const mac = macOf(secret, { purpose: 'resume', id }, { from, to }, exporter)
    return encodeLinkProof({ purpose: 'resume', id, mac })
  }

  /** A connection to a relay that leads on to the peer. */
  async #dialRelay(relay: NodeId, signal: AbortSignal): Promise<LinkSocket> {
    const { local: from } = this.#init
    const id = this.#deps.random.bytes(SESSION_ID_BYTES)
    const { token, hosts, port } = await this.#deps.askRelay(relay, id, { signal })
    const [host] = hosts
    if (token === undefined || host === undefined) {
      throw new LinkProofError(`${relay} relays, and says not where`)
    }
    const socket = await this.#dial(relay, { host, port }, '', signal)
    try {
      const exporter = exporterOf(socket)
      const mac = macOf(token, { purpose: 'relay', id }, { from, to: relay }, exporter)
      socket.write(encodeLinkProof({ purpose: 'relay', id, mac }))
      const [status] = await readExactly(socket, RELAY_READY.byteLength, signal)
      if (status !== RELAY_READY[0]) throw new LinkProofError(`${relay} does not lead on`)
      return socket
    } catch (error) {
      refuse(socket)
      throw error
    }
  }
}

/** Those of this very machine only if there are no others. */
function outsideOf(
  addresses: readonly string[],
  hostOf: (address: string) => string,
): readonly string[] {
  const outside = addresses.filter((address) => !LOOPBACK.test(hostOf(address)))
  return outside.length > 0 ? outside : addresses
}

async function orAborted(promise: Promise<void>, signal: AbortSignal): Promise<void> {
  signal.throwIfAborted()
  const aborted = Promise.withResolvers<never>()
  const abort = (): void => aborted.reject(signal.reason)
  signal.addEventListener('abort', abort)
  try {
    await Promise.race([promise, aborted.promise])
  } finally {
    signal.removeEventListener('abort', abort)
  }
}
