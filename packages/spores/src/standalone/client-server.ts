/**
 * A member's end of the links to clients. A client is no peer: its frames never reach the
 * transports of Raft, and its requests and lease messages are checked before they are passed on.
 */
import type { BulkChannel, Clock, Logger, NodeId } from '@mycelium/interface'
import type { TlsGuestsInit } from '@mycelium/rhizomorph'
import type { WritePolicy } from '../core/server/allowed-operation.ts'
import { leaseDenial } from '../core/server/client-rights.ts'
import { decodeLeaseMessage } from '../leases/lease-wire.ts'
import type { ServingPrimary } from '../primary/primary.ts'
import { LEASES_TRANSPORT, PRIMARY_TRANSPORT } from '../transports.ts'
import { OPEN_POLICY } from '../records/write-policy.ts'
import {
  CLIENT_CHANNEL,
  CLIENT_LOCKS_MAX,
  CLIENT_MESSAGE_BYTES_MAX,
  CLIENT_REQUESTS_MAX,
  CLIENTS_MAX,
  TOKEN_CLIENTS_MAX,
} from './client-limits.ts'
import { ClientRequests } from './client-requests.ts'
import { LinkTransport } from './links/link-transport.ts'
import { type LinkFrame, MEMBER_LIST_TRANSPORT } from './links/link-wire.ts'
import type { MemberKeys } from './links/member-keys.ts'
import { MemberLink } from './links/member-link.ts'
import { LINK_PURPOSE, type MemberLinks } from './links/member-links.ts'
import { isClient } from './links/token.ts'

export interface ClientServerDeps {
  readonly clock: Clock
  readonly logger: Logger
  readonly links: MemberLinks
  readonly primary: ServingPrimary
}

export interface ClientServerInit {
  readonly self: NodeId
  /** Returns the members that a client should dial. */
  readonly members: () => readonly NodeId[]
  /** Returns whether this member has been removed from the store. */
  readonly isRemoved: () => boolean
}

/** The policy of a store. `core/server/client-rights.ts` decides first what a client may ask. */
export const STORE_POLICY: WritePolicy = Object.freeze({
  ...OPEN_POLICY,
  leasesMaxOf: (node: NodeId) => (isClient(node) ? CLIENT_LOCKS_MAX : undefined),
})

/** Returns how a member's listener admits clients, whose channels it passes to `serve`. */
export function clientsAsGuests(keys: MemberKeys, serve: TlsGuestsInit['serve']): TlsGuestsInit {
  return {
    ...CLIENT_CHANNEL,
    sessionsMax: CLIENTS_MAX,
    connectionsOfOneMax: TOKEN_CLIENTS_MAX,
    purpose: LINK_PURPOSE,
    identify: (certificate) => keys.clientOf(certificate),
    serve,
  }
}

export class ClientServer {
  readonly #deps: ClientServerDeps
  readonly #init: ClientServerInit
  readonly #links = new Map<NodeId, MemberLink>()
  readonly #polls = { count: 0 }

  constructor(deps: ClientServerDeps, init: ClientServerInit) {
    this.#deps = deps
    this.#init = init
  }

  /** Serves a client until its channel ends. It replaces that client's earlier channel. */
  async serve(channel: BulkChannel): Promise<void> {
    const link = new MemberLink(channel)
    const { peer } = link
    const requests = this.#createTransport(link)
    const leases = this.#deps.links.transportOf(LEASES_TRANSPORT)
    this.#links.get(peer)?.abort(new Error('the client has connected again'))
    this.#links.set(peer, link)
    leases.admit(link)
    const payload = Buffer.from(this.#init.members().join())
    link.send({ kind: 'message', id: 0, transport: MEMBER_LIST_TRANSPORT, payload })
    const why = await link.read((frame) => {
      const denial = denialOf(peer, frame)
      if (denial === undefined) {
        return (frame.transport === PRIMARY_TRANSPORT ? requests : leases).receive(link, frame)
      }
      this.#deps.logger.log('warn', 'disconnecting a client', { client: peer, why: denial })
      throw new Error(denial)
    })
    if (this.#links.get(peer) === link) this.#links.delete(peer)
    requests.ended(link, why)
    leases.ended(link, why)
  }

  #createTransport(link: MemberLink): LinkTransport {
    const { clock, primary } = this.#deps
    const requests = new ClientRequests({
      clock,
      serve: (asked, signal) => primary.local.serve(link.peer, asked, signal),
      isBehind: () => link.isFull,
      getsChanges: () => this.#getsChanges(),
      polls: this.#polls,
    })
    const limits = { messageBytesMax: CLIENT_MESSAGE_BYTES_MAX, handlersMax: CLIENT_REQUESTS_MAX }
    const transport = new LinkTransport(
      { clock, self: this.#init.self, outbound: new Map() },
      { name: PRIMARY_TRANSPORT, ...limits },
    )
    transport.handle((_, message, { signal }) => requests.answer(message, signal))
    return transport
  }

  /** A learner never campaigns, so it remembers a leader from which it is cut off. */
  #getsChanges(): boolean {
    const leader = this.#deps.primary.local.replica?.server.leader
    if (leader === undefined || this.#init.isRemoved()) return false
    return leader === this.#init.self || this.#deps.links.peers().includes(leader)
  }
}

/**
 * Returns why a frame ends its link. `connectStore` never sends such a frame.
 * @throws if a lease message is malformed
 */
function denialOf(client: NodeId, { kind, transport, payload }: LinkFrame): string | undefined {
  if (transport === PRIMARY_TRANSPORT && (kind === 'request' || kind === 'cancel')) return undefined
  if (transport !== LEASES_TRANSPORT || kind !== 'message') {
    return `a token does not allow a ${kind} of the protocol ${JSON.stringify(transport)}`
  }
  const message = decodeLeaseMessage(payload)
  if (message.type === 'client') return leaseDenial(client, message.frame)
  if (message.type === 'hello') return undefined
  return `a token does not allow the lease message ${message.type}`
}
