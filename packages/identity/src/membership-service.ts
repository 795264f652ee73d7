import type {
  Connection,
  Libp2pEvents,
  PeerId,
  Startable,
  Stream,
  StreamHandler,
  TypedEventTarget,
} from '@libp2p/interface'
import type { Clock, Logger, NodeId, Random } from '@mycelium/interface'
import { messageOf } from '@mycelium/interface/errors'
import { HANDSHAKE_PROTOCOL } from './connection-encrypter.ts'
import {
  HANDSHAKE_TIMEOUT_MS,
  ISSUER_ADDRESSES_MAX,
  PUSH_FACTS_MAX,
  SESSION_MARGIN_MS,
  SWEEP_INTERVAL_MS,
  SYNC_BYTES_MAX,
  SYNC_INTERVAL_MS,
} from './constants.ts'
import { validityOf } from './core/certificate.ts'
import type { Handshake, ProvenPeer } from './core/handshake.ts'
import { publicKeyOf } from './core/ids.ts'
import type { CoSignedDocument, ServiceMessage, ServiceRequest } from './core/service-messages.ts'
import type { PeerAddresses } from './core/welcome.ts'
import { ExchangeError, HandshakeRefusedError } from './errors.ts'
import { readFacts, readVector, writeFacts, writeVector } from './fact-frames.ts'
import { exchange } from './framed-stream.ts'
import type { FramedStream } from './framed-stream.ts'
import { runHandshake, unixSecondsOf } from './handshake-run.ts'
import type { HandshakeCallbacks } from './handshake-run.ts'
import type { Session, Sessions } from './sessions.ts'

/** The protocol for facts, renewals and co-signing among members. */
export const MEMBERSHIP_PROTOCOL = '/mycelium/membership/1.0'
/** The protocol that repeats the handshake on an open connection. */
export const REAUTHENTICATION_PROTOCOL = '/mycelium/reauthentication/1.0'

/** The libp2p components that this service uses. */
export interface MembershipComponents {
  readonly peerId: PeerId
  readonly registrar: {
    handle(
      protocol: string,
      handler: StreamHandler,
      options?: { readonly maxInboundStreams?: number },
    ): Promise<void>
    unhandle(protocol: string): Promise<void>
  }
  readonly connectionManager: { getConnections(): Connection[] }
  readonly addressManager: { getAddresses(): readonly { toString(): string }[] }
  readonly events: TypedEventTarget<Libp2pEvents>
}

/** The local node's membership, as the service uses it. */
export interface ServiceHost {
  readonly node: NodeId
  readonly sessions: Sessions
  /** Returns whether a peer may stay connected. `isThorough` rechecks its whole certificate. */
  verdictOf(session: Session, isThorough?: boolean): 'member' | 'degraded' | 'refused'
  handshake(peer: Uint8Array, init: { readonly isInitiator: boolean }): Handshake
  callbacks(): HandshakeCallbacks
  proven(peer: ProvenPeer, address: string): void
  vector(): ReadonlyMap<string, number>
  missing(vector: ReadonlyMap<string, number>, bytesMax: number): readonly Uint8Array[]
  /** Adds facts from a peer. Resolves once the kept ones are durable. */
  takeFacts(envelopes: readonly Uint8Array[], from: NodeId): Promise<void>
  /** Handles a request other than a fact push or sync. */
  answer(request: ServiceRequest, from: Session): Promise<ServiceMessage>
  /** Does the periodic work: certificate renewal and fetching missing keys. */
  sweep(): void
}

export interface MembershipServiceDeps {
  readonly clock: Clock
  readonly random: Random
  readonly logger: Logger
  readonly host: ServiceHost
}

/** The libp2p service of a membership. */
export interface MembershipService extends Startable {
  /** Returns as many of this node's addresses as a token or a welcome may have. */
  addresses(): readonly string[]
}

export class Libp2pMembershipService implements MembershipService {
  readonly #deps: MembershipServiceDeps
  readonly #components: MembershipComponents
  /** The facts queued for each node. They accumulate while a push to that node is running. */
  readonly #pushes = new Map<NodeId, Uint8Array[]>()
  readonly #running = new Set<Promise<void>>()
  readonly #reproving = new Set<NodeId>()
  #isStarted = false
  #cancelSweep: () => void = () => undefined
  #nextSyncAt = 0
  /** The time by which every handshake with this node's previous certificate has ended. */
  #oldCertificateUntil = -Infinity

  constructor(deps: MembershipServiceDeps, components: MembershipComponents) {
    this.#deps = deps
    this.#components = components
    // libp2p's `serviceCapabilities`, for services that must not run without this one.
    Object.assign(this, { [Symbol.for('@libp2p/service-capabilities')]: [MEMBERSHIP_PROTOCOL] })
  }

  readonly [Symbol.toStringTag] = '@mycelium/identity'

  async start(): Promise<void> {
    const { registrar, events } = this.#components
    this.#isStarted = true
    events.addEventListener('connection:open', this.#onOpen)
    await registrar.handle(MEMBERSHIP_PROTOCOL, this.#onStream, { maxInboundStreams: 8 })
    await registrar.handle(REAUTHENTICATION_PROTOCOL, this.#onReauthentication, {
      maxInboundStreams: 2,
    })
    this.#nextSyncAt = this.#deps.clock.now() + SYNC_INTERVAL_MS
    this.#armSweep()
  }

  async stop(): Promise<void> {
    if (!this.#isStarted) return
    this.#isStarted = false
    this.#cancelSweep()
    const { registrar, events } = this.#components
    events.removeEventListener('connection:open', this.#onOpen)
    await registrar.unhandle(MEMBERSHIP_PROTOCOL)
    await registrar.unhandle(REAUTHENTICATION_PROTOCOL)
    await this.settled()
  }

  addresses(): readonly string[] {
    return this.#components.addressManager.getAddresses().slice(0, ISSUER_ADDRESSES_MAX).map(String)
  }

  /** Returns the sessions of connected members, in no particular order. */
  connected(): readonly Session[] {
    const nodes = new Set(this.#connections().map(({ remotePeer }) => nodeOf(remotePeer)))
    return this.#deps.host.sessions.all().filter(({ node }) => nodes.has(node))
  }

  /** Returns the addresses at which this node dialled its connected members. */
  peerAddresses(): readonly PeerAddresses[] {
    return this.#connections()
      .filter(({ direction }) => direction === 'outbound')
      .map(({ remotePeer, remoteAddr }) => ({
        node: nodeOf(remotePeer),
        addresses: [remoteAddr.toString()],
      }))
  }

  /** Resolves when all background pushes and exchanges have finished. */
  async settled(): Promise<void> {
    while (this.#running.size > 0) await Promise.allSettled(this.#running)
  }

  /** Sends facts to all connected members other than `except`. */
  push(envelopes: readonly Uint8Array[], except?: NodeId): void {
    if (!this.#isStarted || envelopes.length === 0) return
    for (const { node } of this.connected()) {
      if (node === except) continue
      const waiting = this.#pushes.get(node)
      if (waiting === undefined) {
        this.#pushes.set(node, [...envelopes])
        this.#background('push of facts', this.#pushTo(node))
      } else if (waiting.length + envelopes.length <= PUSH_FACTS_MAX) {
        waiting.push(...envelopes)
      } // Otherwise the next sync delivers them.
    }
  }

  /**
   * Sends a request to a member.
   * @throws {ExchangeError} no response, or one of another kind
   */
  request<Kind extends ServiceMessage['kind']>(
    node: NodeId,
    message: ServiceRequest,
    ...kinds: readonly Kind[]
  ): Promise<Extract<ServiceMessage, { kind: Kind }>> {
    return this.#exchange(node, async (framed) => {
      await framed.write(message)
      return framed.read(...kinds)
    })
  }

  /** Requests signatures from the connected authorities, one at a time. */
  async *signatures(
    document: CoSignedDocument,
    body: Uint8Array,
    authorities: readonly NodeId[],
  ): AsyncGenerator<{ readonly publicKey: Uint8Array; readonly signature: Uint8Array }> {
    for (const { node } of this.connected()) {
      if (!authorities.includes(node)) continue
      try {
        const request: ServiceRequest = { kind: 'co-sign', document, body }
        const { signature } = await this.request(node, request, 'signature')
        yield { publicKey: publicKeyOf(node), signature }
      } catch (error) {
        this.#log('co-sign:failed', node, error)
      }
    }
  }

  /**
   * Closes connections of revoked members and expired sessions. Use `isThorough` after new facts.
   */
  enforce(isThorough = false): void {
    const { host, clock } = this.#deps
    for (const connection of this.#connections()) {
      const node = nodeOf(connection.remotePeer)
      const session = host.sessions.get(node)
      const isRefused =
        session === undefined ||
        clock.now() >= session.endsAt ||
        host.verdictOf(session, isThorough) === 'refused'
      if (!isRefused) continue
      host.sessions.end(node)
      connection.abort(new HandshakeRefusedError('revoked', false))
    }
  }

  /**
   * Returns the open connections that passed our handshake. Others are not this network's concern.
   */
  #connections(): readonly Connection[] {
    return this.#components.connectionManager
      .getConnections()
      .filter(({ encryption }) => encryption?.startsWith(HANDSHAKE_PROTOCOL) === true)
      .filter(({ status }) => status === 'open')
  }

  readonly #onOpen = ({ detail }: { detail: Connection }): void => {
    if (detail.encryption?.startsWith(HANDSHAKE_PROTOCOL) !== true) return
    // A revocation may have come between the proof and this moment.
    this.enforce()
    if (detail.status === 'open' && detail.direction === 'outbound') {
      this.#background('exchange of facts', this.#sync(nodeOf(detail.remotePeer)))
    }
  }

  /**
   * Drops sessions that have no connection. Recent ones stay: their connection may be about to
   * open, even if another connection to the same node has just closed.
   */
  #prune(): void {
    const { clock, host } = this.#deps
    const nodes = new Set(this.#connections().map(({ remotePeer }) => nodeOf(remotePeer)))
    for (const { node, provenAt } of host.sessions.all()) {
      const isOld = clock.now() >= provenAt + HANDSHAKE_TIMEOUT_MS
      if (isOld && !nodes.has(node)) host.sessions.end(node)
    }
  }

  readonly #onStream: StreamHandler = async (stream, connection) => {
    const session = this.#sessionOf(connection)
    if (session === undefined) {
      stream.abort(new HandshakeRefusedError('no-possession', false))
      return
    }
    await this.#run('request', () =>
      exchange(this.#deps.clock, stream, (framed) => this.#serve(framed, session)),
    )
  }

  async #serve(framed: FramedStream, session: Session): Promise<void> {
    const { host } = this.#deps
    const request = await framed.read(
      'sync',
      'facts',
      'renew',
      'co-sign',
      'ask-isolation-key',
      'rotate-node',
      'leave',
    )
    if (request.kind === 'facts') {
      await host.takeFacts(await readFacts(framed), session.node)
      await framed.write({ kind: 'end' })
    } else if (request.kind === 'sync') {
      const vector = await readVector(framed)
      await writeFacts(framed, host.missing(vector, SYNC_BYTES_MAX))
      await writeVector(framed, host.vector())
      await host.takeFacts(await readFacts(framed), session.node)
    } else {
      await framed.write(await host.answer(request, session))
    }
  }

  /** Exchanges the facts that either side lacks. */
  #sync(node: NodeId): Promise<void> {
    const { host } = this.#deps
    return this.#exchange(node, async (framed) => {
      await framed.write({ kind: 'sync' })
      await writeVector(framed, host.vector())
      const facts = await readFacts(framed)
      const vector = await readVector(framed)
      await writeFacts(framed, host.missing(vector, SYNC_BYTES_MAX))
      await host.takeFacts(facts, node)
    })
  }

  async #pushTo(node: NodeId): Promise<void> {
    try {
      for (;;) {
        const envelopes = this.#pushes.get(node) ?? []
        if (envelopes.length === 0) return
        this.#pushes.set(node, [])
        await this.#exchange(node, async (framed) => {
          await framed.write({ kind: 'facts' })
          await writeFacts(framed, envelopes)
          await framed.read('end')
        })
      }
    } finally {
      this.#pushes.delete(node)
    }
  }

  async #exchange<T>(node: NodeId, body: (framed: FramedStream) => Promise<T>): Promise<T> {
    const stream = await this.#open(node, MEMBERSHIP_PROTOCOL)
    return exchange(this.#deps.clock, stream, body)
  }

  #open(node: NodeId, protocol: string): Promise<Stream> {
    const connection = this.#connections().find(({ remotePeer }) => nodeOf(remotePeer) === node)
    if (connection === undefined) throw new ExchangeError(`${node} is not connected`)
    return connection.newStream(protocol, { runOnLimitedConnection: true })
  }

  #sessionOf(connection: Connection): Session | undefined {
    if (connection.encryption?.startsWith(HANDSHAKE_PROTOCOL) !== true) return undefined
    return this.#deps.host.sessions.get(nodeOf(connection.remotePeer))
  }

  #armSweep(): void {
    const { clock } = this.#deps
    this.#cancelSweep = clock.schedule(clock.now() + SWEEP_INTERVAL_MS, () => {
      if (!this.#isStarted) return
      this.#armSweep()
      this.#sweep()
    })
  }

  #sweep(): void {
    const { clock, random, host } = this.#deps
    this.enforce()
    this.#prune()
    const now = clock.now()
    for (const connection of this.#connections()) {
      const session = this.#sessionOf(connection)
      if (session === undefined) continue
      // Only the side that dialled renews a session.
      const isDue = now >= session.endsAt - SESSION_MARGIN_MS
      if (isDue && connection.direction === 'outbound') this.#proveAgain(connection)
      const until = this.#oldCertificateUntil
      if (session.provenAt < until && now >= until) this.#present(connection)
    }
    if (now >= this.#nextSyncAt) {
      this.#nextSyncAt = now + SYNC_INTERVAL_MS
      const members = this.connected()
      const one = members.length === 0 ? undefined : members[random.below(members.length)]
      if (one !== undefined) this.#background('exchange of facts', this.#sync(one.node))
    }
    host.sweep()
  }

  /**
   * Presents a new certificate to every connected peer, so that its type counts and a revocation of
   * its serial takes effect. A connection may close meanwhile, and a handshake that began with the
   * old certificate may end later and replace the session. So once all of those have ended, the
   * sweep presents it again until that succeeds.
   */
  proveAgain(): void {
    this.#oldCertificateUntil = this.#deps.clock.now() + HANDSHAKE_TIMEOUT_MS
    for (const connection of this.#connections()) this.#present(connection)
  }

  /**
   * Presents this node's certificate. It skips a peer whose certificate is not yet valid by our
   * clock, which must have been set back: the handshake would close the connection. Any new fact,
   * including a revocation, closes it anyway.
   */
  #present(connection: Connection): void {
    const theirs = this.#sessionOf(connection)?.peer.certificate
    const now = unixSecondsOf(this.#deps.clock)
    if (!theirs || validityOf(theirs, now) !== 'not-yet-valid') this.#proveAgain(connection)
  }

  /** Re-authenticates a connection without interrupting its streams. */
  #proveAgain(connection: Connection): void {
    const node = nodeOf(connection.remotePeer)
    if (this.#reproving.has(node)) return
    this.#reproving.add(node)
    const body = async (): Promise<void> => {
      try {
        const stream = await connection.newStream(REAUTHENTICATION_PROTOCOL, {
          runOnLimitedConnection: true,
        })
        await this.#reprove(stream, connection, true)
      } finally {
        this.#reproving.delete(node)
      }
    }
    this.#background('re-authentication', body())
  }

  readonly #onReauthentication: StreamHandler = async (stream, connection) => {
    if (this.#sessionOf(connection) === undefined) {
      stream.abort(new HandshakeRefusedError('no-possession', false))
      return
    }
    await this.#run('re-authentication', () => this.#reprove(stream, connection, false))
  }

  async #reprove(stream: Stream, connection: Connection, isInitiator: boolean): Promise<void> {
    const { clock, host } = this.#deps
    const node = nodeOf(connection.remotePeer)
    try {
      const handshake = host.handshake(publicKeyOf(node), { isInitiator })
      const peer = await runHandshake({ clock, callbacks: host.callbacks() }, stream, {
        handshake,
        isInitiator,
      })
      host.proven(peer, connection.remoteAddr.toString())
      await stream.close()
    } catch (error) {
      stream.abort(error as Error)
      // A refusal is final for this connection. A lost stream may be retried until the session
      // ends.
      if (error instanceof HandshakeRefusedError && !isTransient(error)) {
        host.sessions.end(node)
        connection.abort(error)
      }
      throw error
    }
  }

  #background(what: string, work: Promise<void>): void {
    const running: Promise<void> = this.#run(what, () => work).finally(() =>
      this.#running.delete(running),
    )
    this.#running.add(running)
  }

  /** Runs an exchange with one peer, and logs a failure instead of throwing it. */
  async #run(what: string, body: () => Promise<void>): Promise<void> {
    try {
      await body()
    } catch (error) {
      this.#log('membership:failed', what, error)
    }
  }

  #log(event: string, what: string, error: unknown): void {
    const why = messageOf(error)
    this.#deps.logger.log('debug', event, { what, why })
  }
}

const isTransient = ({ reason }: HandshakeRefusedError): boolean =>
  ['timeout', 'busy', 'malformed'].includes(reason)

const nodeOf = (peer: PeerId): NodeId => peer.toString() as NodeId
