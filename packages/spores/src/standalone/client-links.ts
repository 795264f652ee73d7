/** A client's links to the members: to those that it was given, and to those that they list. */
import type { X509Certificate } from 'node:crypto'
import {
  BulkRefusedError,
  type Clock,
  KeyValueUnavailableError,
  type Logger,
  type NodeId,
  type Random,
} from '@mycelium/interface'
import { unlessAborted, withTimeout } from '@mycelium/interface/system'
import { createTlsChannels, PeerKeyError, type TlsChannels } from '@mycelium/rhizomorph'
import { CALL_TIMEOUT_MS } from '../constants.ts'
import { TokenRefusedError } from '../errors.ts'
import { CLIENT_CHANNEL, CLIENTS_MAX, TOKEN_CLIENTS_MAX } from './client-limits.ts'
import { MEMBER_LIST_TRANSPORT } from './links/link-wire.ts'
import { MemberLinks } from './links/member-links.ts'
import { checkMembers, parseAddress } from './store-config.ts'
import type { Token } from './links/token.ts'

/** The random part of a node id, which tells apart the processes that share a token. */
const INSTANCE_BYTES = 8

export interface ClientLinksDeps {
  readonly clock: Clock
  readonly random: Random
  readonly logger: Logger
}

export interface ClientLinksInit {
  readonly token: Token
  readonly members: readonly NodeId[]
}

export class ClientLinks implements AsyncDisposable {
  readonly links: MemberLinks
  readonly #deps: ClientLinksDeps
  readonly #init: ClientLinksInit
  readonly #channels: TlsChannels
  /** The latest list of each member that is dialled. */
  readonly #lists = new Map<NodeId, readonly NodeId[]>()
  readonly #closed = new AbortController()
  /** The members whose certificates the token's key has not signed. */
  readonly #foreign = new Set<NodeId>()
  readonly #accepted = Promise.withResolvers<TokenRefusedError | undefined>()
  #running: Promise<void> | undefined

  constructor(deps: ClientLinksDeps, init: ClientLinksInit) {
    const { clock, random, logger } = deps
    this.#deps = deps
    this.#init = init
    const instance = Buffer.from(random.bytes(INSTANCE_BYTES)).toString('hex')
    const local = (init.token.name + instance) as NodeId
    // The threads of the addon gain nothing for small messages, and add to each one's latency.
    const channels = createTlsChannels(
      { clock, random },
      { local, ...init.token.credentials, peers: [], engine: 'node', ...CLIENT_CHANNEL },
    )
    this.#channels = channels
    const explain = (peer: NodeId, error: Error): string => this.#explain(peer, error)
    this.links = new MemberLinks({ clock, logger, channels, explain }, local)
    this.links.transport(MEMBER_LIST_TRANSPORT).addEventListener('message', ({ detail }) => {
      this.#lists.set(detail.from, checkMembers(Buffer.from(detail.message).toString().split(',')))
      this.#dialAll()
      this.#accepted.resolve(undefined)
    })
  }

  get closed(): AbortSignal {
    return this.#closed.signal
  }

  /** Returns why the given members cannot be dialled, or `undefined` if none has failed. */
  obstacle(): string | undefined {
    const failures = this.#init.members.flatMap((member) => this.links.failureOf(member) ?? [])
    return failures.join('; ') || undefined
  }

  /** Starts to dial, and waits until one member accepts. See `connectStore` for its errors. */
  async connect(signal: AbortSignal | undefined): Promise<void> {
    await this.#channels.start()
    this.#dialAll()
    this.#running = this.links.run(this.#closed.signal)
    const wait = (until: AbortSignal): Promise<TokenRefusedError | undefined> =>
      unlessAborted(this.#accepted.promise, until)
    const createError = (): Error => {
      const reasons = this.#init.members.map(
        (member) => this.links.failureOf(member) ?? `${member} does not answer`,
      )
      return new KeyValueUnavailableError(`no member accepts this client: ${reasons.join('; ')}`)
    }
    const timeout = { clock: this.#deps.clock, ms: CALL_TIMEOUT_MS, createError }
    const refusal = await (signal ? wait(signal) : withTimeout(timeout, wait))
    if (refusal !== undefined) throw refusal
  }

  /** Dials the given members and those that a connected member lists, and no others. */
  #dialAll(): void {
    const wanted = new Set(this.#init.members)
    for (const member of this.links.peers()) {
      for (const one of this.#lists.get(member) ?? []) wanted.add(one)
    }
    this.#channels.setPeers(
      [...wanted].map((node) => ({
        node,
        verify: (certificate: X509Certificate) => this.#init.token.isMember(certificate, node),
        paths: [parseAddress('members', node)],
      })),
    )
    for (const member of this.#lists.keys()) if (!wanted.has(member)) this.#lists.delete(member)
    this.links.want([...wanted])
  }

  #explain(member: NodeId, error: Error): string {
    if (error instanceof BulkRefusedError && error.message.endsWith('queue-full')) {
      return `${member} has ${CLIENTS_MAX} clients, or ${TOKEN_CLIENTS_MAX} with this token`
    }
    if (!(error.cause instanceof PeerKeyError)) return error.message
    this.#foreign.add(member)
    const { members } = this.#init
    if (members.every((one) => this.#foreign.has(one))) {
      this.#accepted.resolve(new TokenRefusedError(members))
    }
    return new TokenRefusedError([member]).message
  }

  async [Symbol.asyncDispose](): Promise<void> {
    this.#closed.abort()
    await this.#channels.stop()
    await this.#running
  }
}
