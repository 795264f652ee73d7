import type { Duplex } from 'node:stream'
import type { LinkSocket } from './link-socket.ts'
import {
  type AbortOptions,
  BulkRefusedError,
  BulkUnreachableError,
  checkRealRange,
  type Defaulted,
  type NodeId,
  TransportRefusedError,
} from '@mycelium/interface'
import {
  ABORT_OPTIONS,
  checkFields,
  checkReleasedOptions,
  checkType,
} from '@mycelium/interface/arguments'
import { dialableHosts } from '@mycelium/interface/net'
import { withClockAndRandom } from '@mycelium/interface/system'
import { checkOpen, CREDENTIALS } from './arguments.ts'
import { ChannelAcceptor } from './channel-acceptor.ts'
import {
  type ChannelConfig,
  type IdleKeepAliveRule,
  resolveChannelConfig,
} from './channel-config.ts'
import { openChannel } from './channel-opener.ts'
import { TOKEN_MS } from './core/introductions.ts'
import { SESSION_ID_BYTES } from './core/session-constants.ts'
import { DirectAttempts } from './direct-attempts.ts'
import type { DuplexChannel } from './duplex-channel.ts'
import { IntroductionError } from './errors.ts'
import { Introducer } from './introducer.ts'
import {
  decodeAnswer,
  decodeRequest,
  encodeRequest,
  INTRODUCTION_VERSION,
  NOT_UNDERSTOOD,
  type IntroductionAnswer,
  type IntroductionRequest,
} from './introduction-wire.ts'
import { exporterOf, type LinkProof, readLinkProof } from './link-proof.ts'
import { identifyPeer, type LinkPeer } from './link-peer.ts'
import { LinkListeners } from './link-listeners.ts'
import { LinkRelays } from './link-relays.ts'
import type { LinkedChannel } from './linked-channel.ts'
import { checkNodeChannels } from './node-arguments.ts'
import type {
  NodeChannels,
  NodeChannelsDeps,
  NodeChannelsInit,
  NodeOpenOptions,
} from './node-types.ts'
import { PathRefresher, type PathsOf } from './path-refresher.ts'
import { ProviderState } from './provider-state.ts'
import { createRecheckTimer } from './recheck-timer.ts'
import { RendezvousGuest } from './rendezvous-guest.ts'
import { meetAt, Rendezvous, type RendezvousPoint } from './rendezvous.ts'
import { SessionDialler, type SessionDiallerInit } from './session-dialler.ts'
import { spareAmong } from './spare-addresses.ts'
import { refuse, type TlsCredentials, type TlsInit } from './tls-sockets.ts'

/** The maximum number of connections that have finished TLS but not sent their proof. */
const PROOFS_MAX = 64
const LINKS_DEFAULT = 4
/**
 * The fallback starts after the connect timeout divided by this. With 5 s, that allows for one lost
 * SYN, which TCP repeats after 1 s. The first link's token must stay valid for longer.
 */
const PATIENCE_SHARE = 4

/**
 * Creates a provider of channels over TLS 1.3, authenticated by node keys.
 *
 * The opener first requests a token over `transport`. The token is valid once, for 10 s, for this
 * session between these two nodes. The first link proves the token, bound to its own TLS exporter
 * value, and further links prove a secret derived from both. Established links do not need
 * `transport`, and end when their peer is no longer authorized.
 *
 * @throws {RangeError} a limit is out of range
 */
export function createNodeChannels(
  deps: Defaulted<NodeChannelsDeps>,
  init: NodeChannelsInit,
): NodeChannels {
  checkNodeChannels(deps, init)
  return new IntroducedChannels(withClockAndRandom(deps), init)
}

class IntroducedChannels implements NodeChannels {
  readonly #deps: NodeChannelsDeps
  readonly #init: NodeChannelsInit
  /** Listeners and diallers share it, and read it again for each connection. */
  readonly #tls: TlsInit
  readonly #config: ChannelConfig
  readonly #acceptor: ChannelAcceptor
  readonly #introducer: Introducer
  readonly #relays = new LinkRelays()
  readonly #rendezvous: Rendezvous
  readonly #opened = new Set<DuplexChannel>()
  readonly #paths = new PathRefresher({
    where: (peer) => this.#requestNewest(peer, { op: 'where' }, { signal: this.#ends.signal }),
    lost: (fields) => this.#log('info', 'link lost', fields),
  })
  readonly #listeners: LinkListeners
  readonly #attempts: DirectAttempts
  readonly #ends = new AbortController()
  readonly #recheckLater: () => void
  readonly #state = new ProviderState()
  #idleRule: IdleKeepAliveRule | undefined
  readonly #idleKeepAlive: IdleKeepAliveRule = (channel) => this.#idleRule?.(channel)
  #proofs = 0

  constructor(deps: NodeChannelsDeps, init: NodeChannelsInit) {
    const {
      credentials: { certificate, privateKey },
      listen: __,
      reachable: ___,
      fallbackPorts: ____,
      linksMax = LINKS_DEFAULT,
      linksMin = 1,
      localAddresses: _____,
      relays: ______,
      isRelay: _______,
      rendezvous: _________,
      isListening: __________,
      engine,
      webSockets: ________,
      ...rest
    } = init
    checkRealRange('linksMax', linksMax, [1, 16])
    checkRealRange('linksMin', linksMin, [1, linksMax])
    this.#deps = deps
    this.#init = init
    this.#tls = { certificate, privateKey, ...(engine && { engine }) }
    this.#config = resolveChannelConfig(rest)
    const { connectMs, sessionsMax } = this.#config
    const patienceMs = Math.min(connectMs, TOKEN_MS) / PATIENCE_SHARE
    this.#attempts = new DirectAttempts(deps.clock, patienceMs)
    const onSocket = (socket: LinkSocket, name: string): void => void this.#take(socket, name)
    this.#listeners = new LinkListeners(
      { ...deps, onSocket },
      { ...init, tls: this.#tls, handshakeMs: connectMs, sessionsMax },
    )
    this.#recheckLater = createRecheckTimer(deps.clock, this.#ends.signal, () => this.#recheck())
    this.#rendezvous = new Rendezvous(deps.clock)
    const failed = (relay: NodeId, error: unknown): void =>
      this.#log('debug', 'no rendezvous', { relay, error: String(error) })
    const meeting = { tls: this.#tls, points: () => this.#points, signal: this.#ends.signal }
    const guest = new RendezvousGuest({ ...deps, ...meeting, onSocket, failed }, connectMs)
    this.#acceptor = new ChannelAcceptor(
      { ...deps, idleKeepAlive: this.#idleKeepAlive },
      deps.transport.self,
      this.#config,
    )
    this.#introducer = new Introducer({
      spareAmong,
      ...deps,
      mayLink: (node) => deps.trust.mayLink(node),
      expects: (purpose) => this.#acceptor.expects(purpose),
      hasSession: (key) => this.#acceptor.has(key),
      mayRelay: () => init.isRelay === true && this.#relays.hasRoom,
      meet: (relay, id) => guest.meet(relay, id),
      where: () => this.#where(),
    })
  }

  #where(): IntroductionAnswer {
    const [hosts, meetsAt] = [this.#init.reachable(), this.#points.map(({ node }) => node)]
    return { hosts, port: this.port ?? 0, webSockets: this.#listeners.webSocketsAt(hosts), meetsAt }
  }

  get #points(): readonly RendezvousPoint[] {
    return this.#init.rendezvous?.() ?? []
  }

  renew(credentials: TlsCredentials): void {
    checkFields('credentials', credentials, CREDENTIALS)
    const { certificate, privateKey } = credentials
    Object.assign(this.#tls, { certificate, privateKey })
  }

  setIdleKeepAlive(rule: IdleKeepAliveRule): void {
    checkType('rule', rule, 'function')
    this.#idleRule = rule
    for (const channel of [...this.#opened, ...this.#acceptor.channels])
      channel.followIdleKeepAlive()
  }

  get port(): number | undefined {
    return this.#listeners.port
  }

  get webSocketPort(): number | undefined {
    return this.#listeners.webSocketPort
  }

  get channels(): readonly LinkedChannel[] {
    return [...this.#opened, ...this.#acceptor.channels]
  }

  get #local(): NodeId {
    return this.#deps.transport.self
  }

  /** A delegate has the id of its node, but not the port at which that relays. */
  get #isRendezvous(): boolean {
    return this.#points.some(({ node, port }) => node === this.#local && port === this.port)
  }

  // ---- lifecycle

  /** Rejects with the system's error when there is a port on which it cannot listen at all. */
  async start(options?: AbortOptions): Promise<void> {
    await this.#state.start(options, () => this.#listen())
  }

  async #listen(): Promise<void> {
    await this.#listeners.listen()
    const { signal } = this.#ends
    if (signal.aborted) return
    const { transport, trust } = this.#deps
    const unhandle = transport.handle(async (from, message, asked) => {
      const request = decodeRequest(message)
      const isRelay = request.op === 'relay' && this.#init.isRelay && trust.mayLink(from)
      if (isRelay && !trust.mayLink(request.to)) await this.#meet(request.to, asked)
      return this.#introducer.answer(from, message)
    })
    transport.addEventListener('peer:up', ({ detail }) => this.#paths.refresh(detail.peer), {
      signal,
    })
    signal.addEventListener('abort', unhandle)
    this.#recheckLater()
  }

  async stop(): Promise<void> {
    await this.#state.stop(() => this.#stop())
  }

  async #stop(): Promise<void> {
    const reason = new Error('the provider of the channel was stopped')
    this.#ends.abort(reason)
    const closed = this.#listeners.close()
    for (const channel of this.#opened) channel.abort(reason)
    this.#relays.drop()
    this.#rendezvous.drop(() => true)
    await this.#acceptor.stop(reason)
    await closed
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.stop()
  }

  drop(node: NodeId, reason: Error): void {
    checkType('node', node, 'string')
    this.#introducer.drop(node)
    this.#relays.drop(node)
    this.#rendezvous.drop((one) => one === node)
    for (const channel of [...this.#opened, ...this.#acceptor.channels]) {
      if (channel.remote === node) channel.abort(reason)
    }
  }

  /** Ends the channels of nodes that are no longer authorized, even if nothing listens here. */
  #recheck(): boolean {
    const { trust } = this.#deps
    for (const { remote } of this.channels) {
      if (!trust.mayLink(remote)) this.drop(remote, new Error(`${remote} is no longer authorized`))
    }
    this.#rendezvous.drop((node) => !trust.mayLink(node))
    if (this.#state.isStarted) this.#listeners.setListening(this.#init.isListening?.() ?? true)
    return this.#state.isStarted || this.#opened.size > 0
  }

  // ---- the opening side

  async open(remote: NodeId, purpose: string, given?: NodeOpenOptions): Promise<LinkedChannel> {
    checkOpen(remote, purpose)
    checkReleasedOptions('open', given, { ...ABORT_OPTIONS, link: 'string?' })
    const options = given ?? {}
    this.#state.opening()
    const { random, trust, clock } = this.#deps
    if (!trust.mayLink(remote)) await this.#meet(remote, options)
    if (!trust.mayLink(remote)) throw new BulkRefusedError(remote, purpose, 'it is not a member')
    const session = random.bytes(SESSION_ID_BYTES)
    const answer = await this.#introduce(remote, purpose, session, options)
    if (answer.token === undefined) throw new BulkUnreachableError(remote, 'it gives no token')
    const { link } = options
    const dialler = this.#diallerFor({ remote, purpose, session, token: answer.token, link })
    const pathsOf: PathsOf = (now, links) =>
      dialler.paths(now, {
        relays: this.#relaysTo(remote),
        meetsAt: remote === this.#local ? [] : this.#points.map(({ node }) => node),
        up: links.map(({ name }) => name),
      })
    const paths = pathsOf(answer, [])
    if (paths.length === 0) throw new BulkUnreachableError(remote, 'it has no address')
    const init = { local: this.#local, remote, purpose, sessionId: session, paths }
    try {
      const rest = { config: this.#config, opened: this.#opened }
      const deps = { clock, random, idleKeepAlive: this.#idleKeepAlive }
      this.#recheckLater()
      const channel = await openChannel(deps, { ...init, ...rest }, options)
      dialler.established()
      this.#deps.failures?.clear(remote)
      this.#paths.watch(channel, answer, pathsOf)
      return channel
    } catch (error) {
      dialler.failed(error as Error)
      const addresses = paths.map(({ key }) => key).filter((key) => this.#attempts.hasFailed(key))
      if (addresses.length > 0 && !(error instanceof BulkRefusedError))
        this.#deps.failures?.failed({ node: remote, port: answer.port, addresses })
      throw error
    }
  }

  /** A member proves itself when it connects, which in a large network takes a request. */
  async #meet(node: NodeId, options: AbortOptions): Promise<void> {
    await this.#ask(node, { op: 'where' }, options).catch(() => options.signal?.throwIfAborted())
  }

  async #introduce(
    remote: NodeId,
    purpose: string,
    session: Uint8Array,
    options: AbortOptions,
  ): Promise<IntroductionAnswer> {
    try {
      return await this.#requestNewest(remote, { op: 'open', session, purpose }, options)
    } catch (cause) {
      options.signal?.throwIfAborted()
      if (cause instanceof TransportRefusedError) {
        throw new BulkRefusedError(remote, purpose, cause.remoteCode, { cause })
      }
      throw new BulkUnreachableError(remote, (cause as Error).message, { cause })
    }
  }

  /** Sends a request with the newest version, and again without one if the peer is too old. */
  async #requestNewest(
    remote: NodeId,
    request: Exclude<IntroductionRequest, { readonly op: 'relay' | 'meet' }>,
    options: AbortOptions,
  ): Promise<IntroductionAnswer> {
    try {
      return await this.#ask(remote, { ...request, version: INTRODUCTION_VERSION }, options)
    } catch (error) {
      const isOld = error instanceof TransportRefusedError && error.remoteCode === NOT_UNDERSTOOD
      if (!isOld) throw error
      return await this.#ask(remote, request, options)
    }
  }

  async #ask(
    remote: NodeId,
    request: IntroductionRequest,
    options: AbortOptions,
  ): Promise<IntroductionAnswer> {
    const question = encodeRequest(request)
    if (remote === this.#local) return decodeAnswer(this.#introducer.answer(remote, question))
    const answer = decodeAnswer(await this.#deps.transport.request(remote, question, options))
    return { ...answer, hosts: dialableHosts(answer.hosts) }
  }

  #diallerFor(
    init: Omit<SessionDiallerInit, 'local' | 'linksMin' | 'linksMax' | 'localAddresses'>,
  ): SessionDialler {
    const deps = {
      random: this.#deps.random,
      tls: this.#tls,
      attempts: this.#attempts,
      spareAmong: this.#deps.spareAmong ?? spareAmong,
      peerOf: (socket: LinkSocket) => identifyPeer(socket, this.#deps),
      askRelay: async (relay: NodeId, id: Uint8Array, options: AbortOptions) =>
        await this.#ask(relay, { op: 'relay', id, to: init.remote }, options),
      meet: (relay: NodeId, signal: AbortSignal) => this.#meetAt(relay, init.remote, signal),
    }
    const { linksMin = 1, linksMax = LINKS_DEFAULT, localAddresses = () => [] } = this.#init
    const local = this.#local
    return new SessionDialler(deps, { ...init, local, linksMin, linksMax, localAddresses })
  }

  /** Connects to a relay, and at the same time asks the peer to do so. */
  async #meetAt(relay: NodeId, remote: NodeId, signal: AbortSignal): Promise<Duplex> {
    const point = this.#points.find(({ node }) => node === relay)
    if (point === undefined) throw new IntroductionError(`${relay} is no longer a relay`)
    const id = this.#deps.random.bytes(SESSION_ID_BYTES)
    const refused = new AbortController()
    this.#ask(remote, { op: 'meet', id, at: relay }, { signal }).catch((error: unknown) =>
      refused.abort(error),
    )
    const deps = { ...this.#deps, tls: this.#tls }
    return await meetAt(deps, point, id, AbortSignal.any([signal, refused.signal]))
  }

  #relaysTo(remote: NodeId): readonly NodeId[] {
    return this.#init.relays?.(remote).filter((one) => one !== remote && one !== this.#local) ?? []
  }

  // ---- the accepting side

  accept(prefix: string, options: AbortOptions = {}): AsyncIterable<LinkedChannel> {
    return this.#acceptor.accept(prefix, options)
  }

  /** Authorizes an incoming connection, whose key the TLS handshake has already proven. */
  async #take(socket: LinkSocket, name: string): Promise<void> {
    const peer = identifyPeer(socket, this.#deps)
    if (peer === undefined || this.#proofs >= PROOFS_MAX || !this.#deps.trust.mayLink(peer.node)) {
      return refuse(socket)
    }
    if (peer.untimely !== undefined) {
      this.#log('info', 'link refused', { peer: peer.node, why: peer.untimely })
      return refuse(socket)
    }
    this.#proofs++
    const timeout = AbortSignal.timeout(this.#config.connectMs)
    try {
      const proof = await readLinkProof(socket, AbortSignal.any([timeout, this.#ends.signal]))
      await this.#proven(socket, name, peer, proof)
    } catch (error) {
      this.#log('debug', 'a connection without a proof', { peer: peer.node, error: String(error) })
      refuse(socket)
    } finally {
      this.#proofs--
    }
  }

  async #proven(
    socket: LinkSocket,
    name: string,
    { node: from, delegation }: LinkPeer,
    proof: LinkProof,
  ): Promise<void> {
    if (proof.purpose === 'meet' && this.#isRendezvous)
      return this.#rendezvous.add(socket, from, proof.id)
    const ends = { from, to: this.#local }
    const proven = this.#introducer.check(proof, ends, exporterOf(socket))
    if (proven === undefined) return refuse(socket)
    if (proven.for === 'relay') return await this.#relay(socket, from, proven.to)
    if (delegation !== undefined && !proven.purpose.startsWith(delegation.purpose)) {
      return refuse(socket)
    }
    this.#acceptor.handle(socket, name, { node: from, session: proven })
  }

  async #relay(near: LinkSocket, from: NodeId, to: NodeId): Promise<void> {
    const { hosts, port } = await this.#ask(to, { op: 'where' }, { signal: this.#ends.signal })
    const [host] = hosts
    if (host === undefined) throw new IntroductionError(`${to} has no address`)
    if (!this.#relays.hasRoom || near.destroyed) return refuse(near)
    this.#relays.add(near, { from, to }, { host, port })
  }

  #log(level: 'debug' | 'info' | 'warn', message: string, fields: Record<string, unknown>): void {
    this.#deps.logger?.log(level, message, fields)
  }
}
