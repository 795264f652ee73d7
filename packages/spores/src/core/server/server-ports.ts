/** What a `PrimaryServer` needs from its replica. Types only. */
import type { KeyRange, KeyValue, MonotonicMs, NodeId, Revision } from '@mycelium/interface'
import type {
  Candidate,
  ChangeBatch,
  Command,
  LeaseId,
  MembersChange,
  MembersView,
  Operation,
  PrimaryAnswer,
} from '../protocol/model.ts'
import type { CommandOutcome } from '../protocol/outcomes.ts'
import type { LeaderLeasesPorts } from './leader-leases.ts'
import type { WritePolicy } from './allowed-operation.ts'
import type { LeaderExtensions } from './leader-extensions.ts'
import type { LeaderSpaces } from './leader-spaces.ts'

/** What the server reads from the locally applied state. */
export interface ServedState {
  readonly revision: Revision
  readonly compactRevision: Revision
  readonly epochFloor: bigint
  readonly stateBytes: number
  readonly quotaBytes: number
  /** Reads a page. The server requests only revisions that exist. */
  range(
    range: KeyRange,
    options: { readonly revision?: Revision; readonly limit: number },
  ): { readonly items: readonly KeyValue[]; readonly more: boolean }
  changesFrom(
    range: KeyRange,
    from: Revision,
  ): { readonly batches: readonly ChangeBatch[]; readonly next: Revision }
  includes(range: KeyRange, key: string): boolean
  /** Returns the keys that `revision` changed. */
  changedKeys(revision: Revision): readonly string[]
  leases(): Iterable<readonly [LeaseId, number]>
  ttlMsOf(leaseId: LeaseId): number | undefined
  isLeaseOfAnother(leaseId: LeaseId, node: NodeId): boolean
}

/** The group's membership and its changes. See `leader-membership.ts`. */
export interface MembersPort {
  readonly group: string
  /** True while the group has too few voters to accept writes. */
  readonly lacksVoters?: boolean
  view(): MembersView
  /** Records a node's offer to be a replica. Leader only. */
  attach(from: NodeId, candidate: Candidate, now: MonotonicMs): void
  /** Returns the operation that records a change, or the reason for refusing it. Leader only. */
  change(change: MembersChange): { readonly operation: Operation } | { readonly refused: string }
}

export interface ServerDeps {
  readonly state: ServedState
  readonly policy: WritePolicy
  readonly members: MembersPort
  readonly spaces?: LeaderSpaces
  readonly extensions?: LeaderExtensions | undefined
}

export interface ServerPorts extends Pick<LeaderLeasesPorts, 'reply'> {
  /**
   * Appends a command to this leader's log, in the order of the calls.
   *
   * @param bytes - the encoded command, if available
   */
  propose(
    command: Command,
    bytes: Uint8Array | undefined,
    settle: (outcome: CommandOutcome) => void,
  ): void
  /**
   * Confirms a linearizable read with a quorum round that starts after the call. `settle` gets true
   * once everything acknowledged anywhere before the call is applied here, or false if that cannot
   * be known.
   */
  confirm(settle: (isConfirmed: boolean) => void): void
  answer(key: number, answers: readonly PrimaryAnswer[]): void
  /** Reports that this replica has started or stopped granting leases, for the lease clients. */
  inCharge(isInCharge: boolean): void
}
