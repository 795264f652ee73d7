/** The arguments of `createPrimary`, and their checks. */
import {
  checkRange,
  type Clock,
  type Logger,
  type MessageTransport,
  type NodeId,
  type Random,
} from '@mycelium/interface'
import {
  checkFactory,
  checkFields,
  checkType,
  type Shape,
  warnOnce,
} from '@mycelium/interface/arguments'
import type { LeaseTransport } from '../client/ports.ts'
import { VOTERS_MAX } from '../constants.ts'
import type { Listing } from '../core/membership/plan-removals.ts'
import type { WritePolicy } from '../core/server/allowed-operation.ts'
import type { WatchMachine } from '../replica/peer-probes.ts'
import type { ThirdDeps } from '../witness/witness-types.ts'

export interface PrimaryDeps {
  /**
   * A clock that keeps running while the machine is suspended.
   * @default `createUptimeClock()`
   */
  readonly clock: Clock
  readonly random: Random
  readonly logger: Logger
  /** The transports of the protocols `raft`, `primary` and `primary-leases`, for exclusive use. */
  readonly transports: {
    readonly raft: MessageTransport
    readonly primary: MessageTransport
    /** Its peers may include a node's delegates, named `<node>/<name>`. */
    readonly leases: LeaseTransport
  }
  readonly policy: WritePolicy
  /** The witnesses that give two replicas a third voter. Without one, only one of the two votes. */
  readonly third?: ThirdDeps
  /**
   * Returns whether the disk of a node, including this one, is known to be faulty. Such a node
   * hands over if it leads, and is replaced like an unreachable voter.
   */
  readonly hasDiskFault?: (node: NodeId) => boolean
  /**
   * Returns whether a node is about to be switched off. It hands over if it leads, and gives its
   * vote to a learner if there is one.
   */
  readonly isDrained?: (node: NodeId) => boolean
  /**
   * Returns the site of a node. With three or more sites, the voters are chosen so that a majority
   * remains without any one site, even if that takes fewer voters than `votersMax`.
   */
  readonly siteOf?: (node: NodeId) => string | undefined
  /**
   * Probes another node's machine. With it, an election starts 250 ms after the leader's machine
   * has failed. Without it, that takes the election timeout unless the connection ends.
   */
  readonly watchMachine?: WatchMachine
}

/** What a member of a store adds to the dependencies. */
export interface ListDeps {
  readonly listing?: () => Listing
  /** Returns whether the lists have removed this node, whose replica is then out of date. */
  readonly isRemoved?: () => boolean
  /** Returns whether a connected member has said that it has no replica for lack of a disk. */
  readonly hasFailed?: (node: NodeId) => boolean
}

export interface PrimaryInit {
  /** The directory of this node's replica. If absent, the node is only a client. */
  readonly folder?: string
  /**
   * If true, the node starts despite a damaged log, and moves it aside once another node leads.
   * @default false: `start` rejects
   */
  readonly replacesDamagedLog?: boolean
  /**
   * If true, a replica that a full disk has stopped starts again once the disk has room.
   * @default false: it stays `failed`
   */
  readonly resumesWithRoom?: boolean
  /**
   * Whether the node is long-lived and may vote.
   * @default true
   */
  readonly maySteer?: boolean
  /**
   * The maximum number of voters: 1, 3, 5 or 7. More tolerate more simultaneous failures, and make
   * every write cost more.
   * @default 5
   */
  readonly votersMax?: number
  /**
   * While it leads fewer voters, this node accepts no write and does not start to grant leases.
   * With 3 on every node, nothing is acknowledged that only the founder has.
   * @default 1
   */
  readonly votersMin?: number
  /**
   * How long a voter may be unreachable before it is replaced, in ms.
   * @default 60_000
   */
  readonly replaceAfterMs?: number
  /**
   * The length of a Raft tick, which is also the heartbeat interval, in ms.
   * @default 100
   */
  readonly tickMs?: number
  /**
   * If true, the replica does its periodic work when a heartbeat wakes the process anyway, which
   * lowers its idle CPU time. Nothing happens later than without it.
   * @default false
   */
  readonly sharesWakeUps?: boolean
  /**
   * An election starts after 1 to 2 times this many ticks without a leader.
   * @default 10
   */
  readonly electionTicks?: number
  /**
   * How many watches wait for changes at other nodes at once. Further ones poll. It must be well
   * below the number of concurrent requests that the transport `primary` accepts from one peer.
   * @default 24
   */
  readonly pollsMax?: number
}

const DEPS: Shape<PrimaryDeps> = {
  clock: 'object?',
  random: 'object?',
  logger: 'object?',
  transports: 'object',
  policy: 'object?',
  third: 'object?',
  hasDiskFault: 'function?',
  isDrained: 'function?',
  siteOf: 'function?',
  watchMachine: 'function?',
}

const INIT: Shape<PrimaryInit> = {
  folder: 'string?',
  replacesDamagedLog: 'boolean?',
  resumesWithRoom: 'boolean?',
  maySteer: 'boolean?',
  votersMax: 'number?',
  votersMin: 'number?',
  replaceAfterMs: 'number?',
  tickMs: 'number?',
  sharesWakeUps: 'boolean?',
  electionTicks: 'number?',
  pollsMax: 'number?',
}

/** @throws {TypeError} if an argument of `createPrimary` has a wrong type */
export function checkPrimaryArguments(deps: Partial<PrimaryDeps>, init: PrimaryInit): void {
  checkFactory('createPrimary', [deps, DEPS], [init, INIT])
  const sends = ['send', 'peers', 'addEventListener']
  checkFields('transports', deps.transports, { raft: 'object?', primary: sends, leases: sends })
  checkRange('votersMin', init.votersMin ?? 1, [1, Math.max(1, init.votersMax ?? VOTERS_MAX)])
  if (init.folder !== undefined) return checkReplicaArguments(deps, init.folder)
  if (deps.policy === undefined) warnOnce('MYCELIUM_MISUSE', 'policy of createPrimary is missing')
}

/** Checks what only a replica needs. */
export function checkReplicaArguments(deps: Partial<PrimaryDeps>, folder: string): void {
  checkType('folder', folder, 'string')
  checkType('policy', deps.policy, ['refusal'])
  checkType('raft', deps.transports?.raft, ['send', 'peers', 'addEventListener'])
}
