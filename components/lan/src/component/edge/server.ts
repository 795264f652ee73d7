/** The program of the edge itself, which is no node (ADR 153). */
import type { Duplex } from 'node:stream'
import { NotReadyError } from '@mycelium/component'
import { type OutsideRelay, startOutsideRelay } from '@mycelium/fabric'
import { EDGE_PORTS, type EdgeForwarder, openEdgeForwarder } from '@mycelium/gateway'
import { createSigner, nodeIdOf } from '@mycelium/identity'
import type { Clock, Logger, NodeId } from '@mycelium/interface'
import { messageOf } from '@mycelium/interface/errors'
import { Serial } from '@mycelium/interface/serial'
import { certifyNodeKey, type LinkRelay, startLinkRelay } from '@mycelium/rhizomorph'
import type * as z from 'zod'
import {
  mayClaimPorts,
  mergeRosters,
  type NodeList,
  type NodeLists,
  pruneRoster,
  type Roster,
  unlistedMembers,
} from '../../core/edge-roster.ts'
import { linksTo } from '../lan/link.ts'
import type { EdgeIdentity } from './identity.ts'
import { edgeLinkIn } from './link.ts'
import { Tunnel } from './tunnel.ts'
import { type FromEdge, NODE_KEYS, RELAY_PORTS, toEdge } from './wire.ts'

export interface EdgeServerDeps {
  readonly clock: Clock
  readonly logger: Logger
  /** Stores a changed roster. */
  save(identity: EdgeIdentity): Promise<void>
}

interface Client {
  readonly node: NodeId
  readonly tunnel: Tunnel<FromEdge, z.output<typeof toEdge>>
  claims: ReadonlyMap<number, bigint>
  list?: NodeList
  /** The status and the roster that it was last sent. */
  readonly told: Partial<Record<keyof FromEdge, string>>
}

/** Relays between members, and forwards public ports to the gateways that claim them. */
export class EdgeServer implements AsyncDisposable {
  readonly #deps: EdgeServerDeps
  readonly #ends = new AsyncDisposableStack()
  readonly #saving = new Serial()
  readonly #lost = Promise.withResolvers<Error>()
  readonly #clients = new Map<NodeId, Client>()
  #holders: ReadonlyMap<number, Client> = new Map()
  #identity: EdgeIdentity
  #allowed: ReadonlySet<NodeId>
  #forwarder: EdgeForwarder | undefined
  #fabric: OutsideRelay | undefined
  #links: LinkRelay | undefined

  constructor(deps: EdgeServerDeps, identity: EdgeIdentity) {
    this.#deps = deps
    this.#identity = identity
    this.#allowed = allowedBy(identity.roster)
  }

  /** Resolves if the edge can no longer forward. */
  get lost(): Promise<Error> {
    return this.#lost.promise
  }

  /** Rejects with `ERR_NODE_NOT_READY` if it cannot forward, or if one of its ports is taken. */
  async start(): Promise<void> {
    const { clock, logger } = this.#deps
    const seed = Buffer.from(this.#identity.seed, 'hex')
    const { publicKey } = createSigner(seed)
    const mayLink = (node: NodeId): boolean => this.#allowed.has(node)
    // A second edge fails here, before it takes the ports of the first.
    this.#fabric = this.#ends.use(
      await startOutsideRelay({
        privateKey: Buffer.concat([seed, publicKey]),
        listen: [`/ip4/0.0.0.0/tcp/${RELAY_PORTS.fabric}`],
        mayReserve: mayLink,
      }),
    )
    const forwarder = (this.#forwarder = this.#ends.use(await this.#openForwarder()))
    const credentials = certifyNodeKey(nodeIdOf(publicKey), seed)
    const serve = (socket: Duplex, from: NodeId): void => this.#serve(socket, from)
    this.#links = this.#ends.use(
      await startLinkRelay(
        { clock, trust: { ...NODE_KEYS, mayLink }, serve },
        { credentials, listen: { hosts: ['0.0.0.0'], port: RELAY_PORTS.links } },
      ),
    )
    logger.log('info', 'edge started', { address: forwarder.address })
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.#ends.disposeAsync()
    await this.#saving.run(async () => {})
  }

  async #openForwarder(): Promise<EdgeForwarder> {
    const link = edgeLinkIn(linksTo('own'), this.#identity)
    const deliver = (port: number, frames: readonly Uint8Array[]): void =>
      this.#holders.get(port)?.tunnel.send(frames)
    const deps = { clock: this.#deps.clock, deliver, lost: this.#lost.resolve }
    return await openEdgeForwarder(deps, { link }).catch((cause: unknown) => {
      throw new NotReadyError(`the edge cannot forward on ${link.name}: ${messageOf(cause)}`, {
        cause,
        fix: 'run it as root, on Ethernet, with nftables installed',
      })
    })
  }

  #serve(socket: Duplex, node: NodeId): void {
    const { clock, logger } = this.#deps
    this.#clients.get(node)?.tunnel.close(new Error('it has a newer connection'))
    const tunnel: Client['tunnel'] = new Tunnel(
      {
        clock,
        schema: toEdge,
        control: ({ claims, roster, list }) => {
          if (roster) this.#merge(roster, node)
          if (list) this.#takeList(list, client)
          if (claims) client.claims = new Map(claims.map((one) => [one.port, BigInt(one.epoch)]))
          this.#chooseHolders()
        },
        frames: (frames) =>
          this.#forwarder?.send(frames, (port) => this.#holders.get(port) === client),
        tick: () => this.#tellStatus(client),
      },
      socket,
    )
    const client: Client = { node, tunnel, claims: new Map(), told: {} }
    this.#clients.set(node, client)
    logger.log('info', 'peer up', { peer: node })
    this.#chooseHolders()
    this.#tellRoster(client)
    void tunnel.ended.then(({ message: why }) => {
      if (this.#clients.get(node) !== client) return
      this.#clients.delete(node)
      logger.log('info', 'peer down', { peer: node, why })
      this.#chooseHolders()
    })
  }

  /** The connection of a holder that has lost power lingers, so its successor outbids it. */
  #chooseHolders(): void {
    const holders = new Map<number, Client>()
    const [{ roster }, lists] = [this.#identity, this.#lists]
    for (const client of this.#clients.values())
      for (const [port, epoch] of client.claims) {
        const isHighest = epoch >= (holders.get(port)?.claims.get(port) ?? 0n)
        if (isHighest && mayClaimPorts(roster, lists, client.node)) holders.set(port, client)
      }
    this.#holders = holders
    for (const client of this.#clients.values()) this.#tellStatus(client)
  }

  #tellStatus(client: Client): void {
    if (this.#forwarder === undefined) return
    const { address, mtu } = this.#forwarder
    const served = Object.values(EDGE_PORTS).filter((port) => this.#holders.has(port))
    const isRelaying = this.#fabric?.hasReservation(client.node) === true
    tellIfChanged(client, 'status', { address, mtu, served, isRelaying })
  }

  get #lists(): NodeLists {
    return new Map(this.#clients.values().map(({ node, list }) => [node, list]))
  }

  #tellRoster(client: Client): void {
    const { roster } = this.#identity
    const { fullNodes, members } = roster
    if (!fullNodes.includes(client.node)) return
    const unlisted = unlistedMembers(roster, this.#lists)
    tellIfChanged(client, 'roster', { fullNodes, members, unlisted })
  }

  #merge(news: Roster, from: NodeId): void {
    const before = this.#identity.roster
    if (!before.fullNodes.includes(from)) throw new Error('only full nodes change the roster')
    this.#useRoster(mergeRosters(before, news))
  }

  #takeList(list: NodeList, client: Client): void {
    const { roster } = this.#identity
    if (!roster.fullNodes.includes(client.node)) return
    client.list = list
    this.#useRoster(pruneRoster(roster, this.#lists, client.node))
  }

  #useRoster(roster: Roster): void {
    const { logger } = this.#deps
    const isChanged = JSON.stringify(roster) !== JSON.stringify(this.#identity.roster)
    this.#identity = { ...this.#identity, roster }
    for (const client of this.#clients.values()) this.#tellRoster(client)
    if (!isChanged) return
    this.#allowed = allowedBy(roster)
    this.#links?.recheck()
    this.#saving
      .run(() => this.#deps.save(this.#identity))
      .catch((error: unknown) => logger.log('error', 'roster not saved', { why: messageOf(error) }))
  }
}

function tellIfChanged<Field extends keyof FromEdge>(
  { tunnel, told }: Client,
  field: Field,
  value: FromEdge[Field],
): void {
  const text = JSON.stringify(value)
  if (text !== told[field]) tunnel.tell({ [field]: value })
  told[field] = text
}

function allowedBy({ fullNodes, members }: Roster): ReadonlySet<NodeId> {
  return new Set([...fullNodes, ...members])
}
