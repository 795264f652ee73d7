/** Runs the gossip protocol over a message transport. */
import { createCrypto, type Crypto, type NetworkId, type Signer } from '@mycelium/identity'
import type { Clock, Logger, MessageTransport, NodeId, Random } from '@mycelium/interface'
import {
  checkFactory,
  checkFields,
  checkType,
  givenOptions,
  type Shape,
} from '@mycelium/interface/arguments'
import { TypedTarget } from '@mycelium/interface/events'
import { Alarm, withClockAndRandom } from '@mycelium/interface/system'
import type { Entry, EntryContent, InstanceEntry } from '../core/discovery/entry.ts'
import { GossipCore } from '../core/discovery/gossip-core.ts'
import {
  type DropReason,
  type GossipEffect,
  type GossipInput,
  type GossipTime,
  MESH_NODES_MAX,
  type NodeState,
} from '../core/discovery/gossip-model.ts'
import { SporesRecordError } from '../errors.ts'
import { FOREIGN } from '../records/records.ts'
import { readEntry, signEntry } from './entry-wire.ts'
import { decodeGossip, encodeGossip } from './gossip-wire.ts'

/** The maximum number of addresses in an entry, which is what a fabric accepts for one peer. */
const ADDRESSES_MAX = 16
/** Services may push addresses out of an entry, but never the first few. */
const ADDRESSES_KEPT = 4
/** The maximum number of senders with their own counters. The rest is counted under `others`. */
const SENDERS_MAX = 64

const EMPTY: EntryContent = {
  epoch: 0,
  addresses: [],
  nodeType: '',
  cores: 0,
  memoryBytes: 0,
  services: [],
}

const CONTENT: Shape<EntryContent> = {
  epoch: 'number?',
  addresses: 'strings?',
  nodeType: 'string?',
  cores: 'number?',
  memoryBytes: 'number?',
  services: 'array?',
  isHub: 'boolean?',
}
const INSTANCE: Shape<InstanceEntry> = {
  service: 'string',
  name: 'string',
  endpoints: 'strings',
  health: 'string',
}

/** The part of a fabric of `@mycelium/fabric` that the gossip steers. */
export interface GossipFabric {
  learn(peer: NodeId, addresses: readonly string[]): void
  limitLinks?(
    limit: { readonly keep: readonly NodeId[]; isAlive(peer: NodeId): boolean } | undefined,
  ): void
}

export interface GossipDeps {
  /** A transport for the gossip alone, such as `fabric.transport('gossip')`. */
  readonly transport: MessageTransport
  /** Signs with this node's key. */
  readonly signer: Signer
  /** If given, it learns the addresses of all members, and keeps few links in a large network. */
  readonly fabric?: GossipFabric
  /**
   * Returns false for a node whose entries must be dropped, such as a revoked one.
   * @default every node that a member vouches for
   */
  readonly isMember?: (node: NodeId) => boolean
  readonly crypto?: Pick<Crypto, 'verify'>
  readonly clock?: Clock
  readonly random?: Random
  readonly logger?: Logger
}

export interface GossipInit {
  readonly network: NetworkId
  /** What this node announces first. */
  readonly content?: Partial<EntryContent>
  /**
   * The size up to which a network keeps a link between every pair of nodes.
   * @default 32
   */
  readonly meshNodesMax?: number
}

export interface GossipEvents {
  /** A node's entry or state has changed. It may be this node, or one that was forgotten. */
  change: { readonly node: NodeId }
}

/** The numbers of dropped records, by reason. */
export type DropCounts = Readonly<Record<DropReason, number>>

/**
 * Tells every member where the others are, what they offer and who is unreachable. It needs no
 * majority, and runs from its construction until it is disposed of.
 */
export class Gossip extends TypedTarget<GossipEvents> implements Disposable {
  readonly #deps: GossipDeps & { readonly clock: Clock }
  readonly #network: NetworkId
  readonly #crypto: Pick<Crypto, 'verify'>
  readonly #core: GossipCore
  readonly #stopped = new AbortController()
  readonly #dropped = new Map<string, DropCounts>()
  readonly #learned = new WeakSet<Entry>()
  #content: EntryContent
  readonly #alarm: Alarm

  /** @throws {RangeError} if `meshNodesMax` is below 2, or `content` does not fit into an entry */
  constructor(deps: GossipDeps, init: GossipInit) {
    super()
    checkFactory(
      'new Gossip',
      [deps, { transport: ['send'], signer: ['sign'], isMember: 'function?' }],
      [init, { network: 'string', content: 'object?', meshNodesMax: 'number?' }],
    )
    const { network, content, meshNodesMax = MESH_NODES_MAX } = init
    if (!(meshNodesMax >= 2)) {
      throw new RangeError(`meshNodesMax must be at least 2, got ${meshNodesMax}`)
    }
    const { transport, isMember = () => true, clock, random } = withClockAndRandom(deps)
    this.#deps = { ...deps, clock }
    this.#network = network
    this.#alarm = new Alarm(() => this.#step({ type: 'tick' }), clock)
    this.#crypto = deps.crypto ?? createCrypto()
    this.#content = this.#changed(EMPTY, content ?? {})
    this.#core = new GossipCore(
      {
        ...{ self: transport.self, random, isMember },
        sign: (version, own) => this.#sign(version, own),
        verify: (bytes) => this.#verify(bytes),
      },
      { content: this.#content, meshNodesMax },
      this.#time(),
    )
    const { signal } = this.#stopped
    for (const type of ['up', 'down'] as const) {
      const step = ({ detail }: { detail: { peer: NodeId } }): void =>
        void this.#step({ type, peer: detail.peer })
      transport.addEventListener(`peer:${type}`, step, { signal })
    }
    transport.addEventListener(
      'message',
      ({ detail }) => this.#receive(detail.from, detail.message),
      { signal },
    )
    for (const peer of transport.peers()) this.#step({ type: 'up', peer })
    this.#alarm.set(this.#core.nextDeadline())
  }

  /** This node's current entry. */
  get own(): Entry {
    return this.#core.own
  }

  /** The newest entry of every known node, including this one. */
  get entries(): readonly Entry[] {
    return this.#core.entries
  }

  /** The dropped records by sender, which is a node id or the `source` given to {@link merge}. */
  get dropped(): ReadonlyMap<string, DropCounts> {
    return this.#dropped
  }

  entryOf(node: NodeId): Entry | undefined {
    checkType('node', node, 'string')
    return this.#core.entryOf(node)
  }

  /** Returns the state of a node, or `undefined` if it has no entry. */
  stateOf(node: NodeId): NodeState | undefined {
    checkType('node', node, 'string')
    return this.#core.stateOf(node)
  }

  /**
   * Changes these fields of this node's entry, and spreads it if it differs. Addresses may end with
   * `/p2p/<this node>`. Those that do not fit are left out, the last first.
   *
   * @throws {RangeError} if `services` do not fit beside four addresses; nothing has changed then
   */
  announce(change: Partial<EntryContent>): void {
    const content = this.#changed(this.#content, change)
    if (content === this.#content) return
    this.#content = content
    this.#step({ type: 'announce', content })
  }

  /**
   * Adds a signed entry from outside the gossip, such as a seed file, unless a newer one is known.
   * Its node is dialled, but is `away` and is not passed on until a member confirms it.
   *
   * @param source - the name under which a dropped entry is counted
   * @returns true if the entry was new
   */
  merge(bytes: Uint8Array, source: string): boolean {
    checkType('bytes', bytes, 'bytes')
    // Releases merged without a source.
    if (source !== undefined) checkType('source', source, 'string')
    return this.#step({ type: 'merge', bytes, source }).some(({ type }) => type === 'changed')
  }

  /** Removes a node's entry. `isMember` must refuse the node, or peers will bring it back. */
  forget(node: NodeId): void {
    checkType('node', node, 'string')
    this.#step({ type: 'forget', node })
  }

  [Symbol.dispose](): void {
    this.#stopped.abort()
    this.#alarm[Symbol.dispose]()
  }

  /** Applies a change. Returns the same object if nothing differs. */
  #changed(before: EntryContent, given: Partial<EntryContent>): EntryContent {
    // Peers drop an entry with a wrong type in it, and this node would vanish from their lists.
    const { isHub: _onlyWarns, ...strict } = CONTENT
    checkFields('content', given, strict)
    const change = givenOptions('announce', given, CONTENT)
    for (const one of change.services ?? []) checkFields('a service', one, INSTANCE)
    const suffix = `/p2p/${this.#deps.transport.self}`
    const addresses = (change.addresses ?? before.addresses)
      .slice(0, ADDRESSES_MAX)
      .map((address) => (address.endsWith(suffix) ? address.slice(0, -suffix.length) : address))
    const hub = change.isHub === undefined ? {} : { isHub: Object.is(change.isHub, true) }
    const content = { ...before, ...change, ...hub, addresses }
    if (JSON.stringify(content) === JSON.stringify(before)) return before
    const kept = change.services === undefined ? [] : addresses.slice(0, ADDRESSES_KEPT)
    // This throws if the content cannot fit.
    const version = Math.floor(this.#deps.clock.unixMs())
    signEntry(this.#deps.signer, this.#network, version, { ...content, addresses: kept })
    return content
  }

  #sign(version: number, content: EntryContent): Entry {
    try {
      return signEntry(this.#deps.signer, this.#network, version, content)
    } catch (error) {
      if (!(error instanceof RangeError) || content.addresses.length === 0) throw error
      return this.#sign(version, { ...content, addresses: content.addresses.slice(0, -1) })
    }
  }

  #verify(bytes: Uint8Array): Entry | 'tampered' | 'foreign' {
    try {
      return readEntry(this.#crypto, this.#network, bytes)
    } catch (error) {
      if (!(error instanceof SporesRecordError)) throw error
      return error.why === FOREIGN ? 'foreign' : 'tampered'
    }
  }

  #receive(from: NodeId, bytes: Uint8Array): void {
    const message = decodeGossip(bytes)
    if (message === 'malformed') this.#count(from, 'tampered')
    else if (message !== 'unknown') this.#step({ type: 'message', from, message })
  }

  #step(input: GossipInput): readonly GossipEffect[] {
    if (this.#stopped.signal.aborted) return []
    const effects = this.#core.step(input, this.#time())
    this.#alarm.set(this.#core.nextDeadline())
    for (const effect of effects) this.#execute(effect)
    return effects
  }

  #execute(effect: GossipEffect): void {
    switch (effect.type) {
      case 'send':
        this.#deps.transport.send(effect.to, encodeGossip(effect.message))
        break
      case 'changed':
        this.#learn(effect.node)
        this.emit('change', { node: effect.node })
        break
      case 'dropped':
        this.#count(effect.sender, effect.reason)
        break
      case 'links': {
        const { keep } = effect
        const isAlive = (peer: NodeId): boolean => this.stateOf(peer) === 'alive'
        this.#deps.fabric?.limitLinks?.(keep && { keep, isAlive })
        break
      }
    }
  }

  #learn(node: NodeId): void {
    const entry = this.entryOf(node)
    // A mere change of state must not replace addresses that the fabric has learned since.
    if (entry === undefined || entry.addresses.length === 0 || this.#learned.has(entry)) return
    this.#learned.add(entry)
    try {
      this.#deps.fabric?.learn(node, entry.addresses)
    } catch (error) {
      this.#deps.logger?.log('warn', 'a member announces invalid addresses', { node, error })
    }
  }

  #count(sender: string, reason: DropReason): void {
    const hasRoom = this.#dropped.has(sender) || this.#dropped.size < SENDERS_MAX
    const name = hasRoom ? sender : 'others'
    const counts = this.#dropped.get(name) ?? { tampered: 0, foreign: 0, ahead: 0 }
    this.#dropped.set(name, { ...counts, [reason]: counts[reason] + 1 })
  }

  #time(): GossipTime {
    const { clock } = this.#deps
    return { now: clock.now(), unixMs: clock.unixMs() }
  }
}
