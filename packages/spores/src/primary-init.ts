/** What `createPrimary` is given. */
import type { Clock, Logger, MessageTransport, NodeId, Random } from '@mycelium/interface'
import type { LeaseTransport } from './client/ports.ts'
import type { WritePolicy } from './core/primary-server.ts'
import type { ThirdDeps } from './witness-types.ts'

export interface PrimaryDeps {
  /** Must go on while the machine sleeps. @default `createUptimeClock()` */
  readonly clock: Clock
  readonly random: Random
  readonly logger: Logger
  /** Of the protocols `raft`, `primary` and `primary-leases`: used by nobody else. */
  readonly transports: {
    readonly raft: MessageTransport
    readonly primary: MessageTransport
    /** May have peers that are no nodes: delegates of one, as `<node>/<name>`. */
    readonly leases: LeaseTransport
  }
  readonly policy: WritePolicy
  /** Places that give two keepers a third voter. Absent: of two, one decides. */
  readonly third?: ThirdDeps
  /**
   * Whether the disk of a node, this one included, is known to be faulty. Such a node hands over if
   * it leads, and is replaced as a silent voter is.
   */
  readonly hasDiskFault?: (node: NodeId) => boolean
}

export interface PrimaryInit {
  /** Where this node keeps its part of the state. Absent: it keeps none, and only asks. */
  readonly folder?: string
  /**
   * It starts with a damaged log too, and puts that aside when another node leads.
   * @default false: `start` rejects
   */
  readonly replacesDamagedLog?: boolean
  /** It stays, and may vote. @default true */
  readonly maySteer?: boolean
  /** Most voters: 1, 3, 5 or 7. More bear more failures at once, and cost every write more.
   * @default 5 */
  readonly votersMax?: number
  /** A voter that is silent for so long is replaced, in ms. @default 60_000 */
  readonly replaceAfterMs?: number
  /** Of Raft's clock: a heartbeat each, in ms. @default 100 */
  readonly tickMs?: number
  /** Ticks without a leader until an election, 1 to 2 times as many. @default 10 */
  readonly electionTicks?: number
}
