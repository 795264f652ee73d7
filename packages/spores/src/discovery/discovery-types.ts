/** The public types of {@link createDiscovery}. */
import type { NetworkId, Signer } from '@mycelium/identity'
import type { AbortOptions, Clock, Logger, NodeId, Place, Random } from '@mycelium/interface'
import type { FoundInstance, Tier } from '../core/discovery/authority.ts'
import type { Primary } from '../primary/primary-types.ts'
import type { TransportSource } from '../transports.ts'
import type { Gossip, GossipFabric } from './gossip.ts'
import type { LocalInstance, Registration } from './local-instances.ts'

/** Each of `fabric`, `primary` and `place` turns on one tier. At least one is needed. */
export interface DiscoveryDeps {
  /** Signs with this node's key, which must also be that of `fabric`. */
  readonly signer: Signer
  /** A fabric of `@mycelium/fabric`, for gossip: the Latent tier. */
  readonly fabric?: GossipFabric &
    TransportSource & { readonly addresses: readonly string[]; readonly nodeId?: NodeId }
  /**
   * The started shared state: the Primary tier. While it answers, it alone says which instances
   * exist, so give it to every node that registers any, or to none.
   */
  readonly primary?: Pick<Primary, 'state' | 'members' | 'status'>
  /** A directory or bucket for seed files: the Seed tier. The caller closes it. */
  readonly place?: Pick<Place, 'read' | 'write'>
  /**
   * Returns true for a node whose entries and instances must be ignored.
   * @default no node is revoked
   */
  readonly isRevoked?: (node: NodeId) => boolean
  readonly clock?: Clock
  readonly random?: Random
  readonly logger?: Logger
}

export interface DiscoveryInit {
  readonly network: NetworkId
  /**
   * The nodes whose seed files are read first, besides this node's own. They are trusted to name
   * only members.
   * @default none
   */
  readonly seedNodes?: readonly NodeId[]
}

/** A named service of a network. */
export interface Service {
  /** The path of this node's seed file for the service, below the URL of `place`. */
  readonly seedPath: string
  /**
   * Adds an instance on this node, or replaces the one of that name. Resolves after the first
   * probe, once the tiers have it or 2 s have passed. A tier that is unavailable gets it later.
   *
   * @throws {RangeError} if it is invalid, or this node's instances would exceed 512 bytes
   */
  register(registration?: Registration): Promise<LocalInstance>
  /**
   * Removes an instance of this node, and waits like `register`. Returns false if there was none.
   * @param name - by default `default`
   */
  deregister(name?: string): Promise<boolean>
  /**
   * Returns the instances on all nodes, the healthy ones first. It rejects only if no tier
   * answers, with the error of the first.
   */
  find(options?: AbortOptions): Promise<readonly FoundInstance[]>
  /**
   * Yields the result of `find`, and then each different one. A slow reader gets only the newest.
   * It throws `signal.reason` on abort, and ends when discovery stops.
   */
  watch(options?: AbortOptions): AsyncIterable<readonly FoundInstance[]>
}

/** One node's part in discovery. It runs from its creation until `stop`. */
export interface Discovery extends AsyncDisposable {
  /** The gossip, which also tells where each node is and whether it is alive. */
  readonly gossip: Gossip | undefined
  /** The numbers of records that each tier has dropped as forged or malformed. */
  readonly dropped: Readonly<Record<Tier, number>>
  /** @throws {RangeError} unless the name has 1 to 63 of a-z, 0-9, `.` and `-` */
  service(name: string): Service
  /** Withdraws this node's instances, waiting up to 2 s for the tiers, and stops. */
  stop(): Promise<void>
}
