/** The arguments of a `Replica`. Types only. */
import type { Clock, Logger, MessageTransport, NodeId, Random } from '@mycelium/interface'
import type { MemberLog, SnapshotInit } from '@mycelium/raft'
import type { LeaseTransport } from '../client/ports.ts'
import type { Listing } from '../core/membership/plan-removals.ts'
import type { WritePolicy } from '../core/server/allowed-operation.ts'
import type { PrimaryStateInit } from '../core/state/primary-state.ts'
import type { GroupName } from '../group/group.ts'
import type { LeaseLoop } from '../leases/lease-loopback.ts'
import type { WatchMachine } from './peer-probes.ts'
import type { ThirdDeps } from '../witness/witness-types.ts'
import type { WitnessVotersDeps } from '../witness/witness-voters.ts'
import type { GatePorts } from '../core/server/extensions-gate.ts'
import type { ExtensionsInit } from '../core/server/leader-extensions.ts'
import type { LeaderSpacesPorts } from '../core/server/leader-spaces.ts'

export interface ReplicaDeps {
  readonly clock: Clock
  readonly random: Random
  readonly logger: Logger
  /** The transport of the `raft` protocol, which only the replica uses. */
  readonly raft: MessageTransport
  /** The transport of the `primary-leases` protocol. */
  readonly leases: LeaseTransport
  /** The loopback to this node's lease client. */
  readonly loop: LeaseLoop
  readonly policy: WritePolicy
  readonly log: MemberLog
  /** If absent, no other node is assumed to support key spaces. */
  readonly probe?: LeaderSpacesPorts['probe']
  /** If absent, the extensions of a store are never enabled. */
  readonly probeExtensions?: GatePorts['probe']
  /** If absent, the replica never acts for a witness. */
  readonly third?: ThirdDeps & Pick<WitnessVotersDeps, 'marks' | 'transport'>
  /** Returns whether a node's disk is faulty, according to a check or the node's own report. */
  readonly hasDiskFault?: (node: NodeId) => boolean
  /** Returns whether a node is about to be switched off. */
  readonly isDrained?: ((node: NodeId) => boolean) | undefined
  readonly siteOf?: ((node: NodeId) => string | undefined) | undefined
  readonly listing?: (() => Listing) | undefined
  /** If absent, only timeouts and ended connections reveal that a machine is down. */
  readonly watchMachine?: WatchMachine | undefined
  /**
   * Given while the group has only ever had one voter. It durably records that this has ended, and
   * is called before a second voter is proposed.
   */
  readonly endSolo?: (() => Promise<void>) | undefined
  /**
   * The same as for the Raft member.
   * @default `setImmediate`
   */
  readonly nextTurn?: (callback: () => void) => void
}

export interface ReplicaInit {
  readonly group: GroupName
  readonly votersMax: number
  readonly votersMin?: number | undefined
  readonly replaceAfterMs: number
  readonly tickMs: number
  readonly sharesWakeUps?: boolean
  readonly electionTicks: number
  /** The state's limits, which must be equal on all replicas. */
  readonly state?: PrimaryStateInit
  readonly snapshots?: SnapshotInit
  /** If absent, the replica never enables the extensions of a store. */
  readonly extensions?: ExtensionsInit | undefined
}
