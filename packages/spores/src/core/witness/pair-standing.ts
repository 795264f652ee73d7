/** Computes which of two machines with a witness may fail, from what each of them reports. */
import type { NodeId, UnixMs } from '@mycelium/interface'
import type { RaftId } from '@mycelium/raft/core'
import type { ProbeReport } from './witness-probes.ts'

/**
 * The TTL that a lease needs to survive the other machine's failure, besides the witness's latency.
 */
const PAIR_LEASE_BASE_MS = 3_000
/** The TTL of VM leases when the witness is fast. */
export const PAIR_LEASE_MS_MIN = 3_500
/**
 * The problems that keep a machine from taking the vote. Their indexes are on the wire: append
 * only.
 */
export const TROUBLES = [
  'forming',
  'unable',
  'behind',
  'place-away',
  'place-full',
  'place-empty',
  'place-lost',
  'place-apart',
  'split',
  'disk-stuck',
] as const

export interface Trouble {
  readonly why: (typeof TROUBLES)[number]
  /** The error message from the witness. */
  readonly error?: string
}

/**
 * Why the pair does not tolerate the failure of either machine. "It" is the limit's `node`.
 *
 * - `forming`: the witness voter is being set up or changed.
 * - `unable`: it does not know the witness, or runs a version without witness support.
 * - `silent`: it is unreachable, and no machine holds the vote yet.
 * - `alone`: it holds the vote, and the other is unreachable.
 * - `waiting`: it holds the vote and is itself unreachable. The other must not continue.
 * - `catching-up`: it lacks what the other wrote alone, or the vote is being released.
 * - `place-away`, `place-full`: it cannot reach the witness, or cannot write to it.
 * - `place-empty`, `place-lost`: it finds no records at the witness, or fewer than before.
 * - `place-apart`: it does not see what the other writes there, so each has its own copy.
 * - `split`: both have held the vote at once, and their states may differ.
 * - `disk-stuck`: its disk stores nothing.
 * - `behind`: its log is older than the witness's records say.
 * - `served`: it serves the witness itself.
 */
export type PairLimit = Trouble['why'] | 'silent' | 'alone' | 'waiting' | 'catching-up' | 'served'

/** The current fault tolerance of two machines with a witness. */
export interface PairStanding {
  /** The id of the witness that is the third voter. Absent while there is none. */
  readonly place?: string
  /** The machines of which any one may fail now without an outage. */
  readonly mayDie: readonly NodeId[]
  /** Why `mayDie` has fewer than two machines. */
  readonly limit?: {
    readonly why: PairLimit
    readonly node?: NodeId
    /** When the vote was taken, by the clock of `node`. */
    readonly since?: UnixMs
    /** The other machine, if it is unreachable while `node` has a problem of its own. */
    readonly unreachable?: NodeId
    /** The error message from the witness. */
    readonly error?: string
  }
  /** The machine whose disk hangs, if the other cannot go on without it. `limit` says why. */
  readonly blockedBy?: NodeId
  /** The TTL that a lease needs to survive the other machine's failure, if 3.5 s is too short. */
  readonly leaseTtlMs?: number
}

/**
 * Who holds the vote, as one machine sees it. `moving` means that it is creating a record. Append
 * only.
 */
export const VOTE_STATES = ['free', 'mine', 'theirs', 'moving'] as const

/** One machine's report about one witness voter. */
export interface VoterReport {
  readonly third: RaftId
  /** The other machine of the pair. */
  readonly other: RaftId
  /** True if the witness voter is a voter and no membership change is in progress. */
  readonly isSettled: boolean
  readonly isAlone: boolean
  readonly vote: (typeof VOTE_STATES)[number]
  /** The newest record that the machine knows. */
  readonly newest?: { readonly number: number; readonly at: UnixMs; readonly bytes: Uint8Array }
  readonly trouble?: Trouble
  readonly troubleMs: number
  readonly slowestMs: number
  readonly probes: ProbeReport
}

export interface PairSide {
  readonly node: NodeId
  /** `undefined` if no report from it has arrived. */
  readonly report: VoterReport | undefined
}

type Verdict = Pick<PairStanding, 'mayDie' | 'limit' | 'blockedBy'>
type HeardSide = PairSide & { readonly report: VoterReport }

/**
 * Combines both machines' reports.
 * @param sides - this machine first
 */
export function standingOf(
  sides: readonly [PairSide, PairSide],
  place: { readonly id: string; readonly servedBy?: NodeId },
): PairStanding {
  const [one, other] = isHeard(sides[0]) ? sides : [sides[1], sides[0]]
  const slowestMs = Math.max(...sides.map(({ report }) => report?.slowestMs ?? 0))
  // Just before a renewal, two thirds of the TTL remain to detect silence, take the vote and elect.
  const leaseTtlMs = PAIR_LEASE_BASE_MS + 2 * slowestMs
  const areBoth = isHeard(one) && isHeard(other) && (!one.report.isAlone || isStuck(other))
  return {
    place: place.id,
    ...(alarmOf(sides) ??
      (areBoth ? ofBoth([one, other], place.servedBy) : ofOne(one, other.node))),
    ...(leaseTtlMs > PAIR_LEASE_MS_MIN && { leaseTtlMs }),
  }
}

function isHeard(side: PairSide): side is HeardSide {
  return side.report !== undefined
}

function isStuck({ report }: PairSide): boolean {
  return report?.trouble?.why === 'disk-stuck'
}

function isHolding(report: VoterReport | undefined): boolean {
  return report?.vote === 'mine' && report.trouble?.why !== 'disk-stuck'
}

/** Detects the problems that make the vote worthless, whoever holds it. */
function alarmOf(sides: readonly PairSide[]): Verdict | undefined {
  for (const why of ['split', 'place-apart'] as const) {
    const side = sides.find(({ report }) => report?.trouble?.why === why)
    if (side !== undefined) return { mayDie: [], limit: { why, node: side.node } }
  }
  return undefined
}

function ofOne({ node, report }: PairSide, missed: NodeId): Verdict {
  const { vote, trouble, newest } = report ?? {}
  const since = newest && { since: newest.at }
  if (isHolding(report)) return { mayDie: [], limit: { why: 'alone', node, ...since } }
  if (vote === 'theirs') return { mayDie: [], limit: { why: 'waiting', node: missed, ...since } }
  if (trouble) return { mayDie: [], limit: { ...trouble, node, unreachable: missed } }
  return { mayDie: [], limit: { why: 'silent', node: missed } }
}

function ofBoth(sides: readonly [HeardSide, HeardSide], servedBy: NodeId | undefined): Verdict {
  const [one, other] = sides
  if (sides.some(({ report }) => !report.isSettled))
    return { mayDie: [], limit: { why: 'forming' } }
  const isFree = sides.every(({ report }) => report.vote === 'free')
  const goesOn = ({ report }: HeardSide): boolean =>
    isHolding(report) || (isFree && report.trouble === undefined)
  const mayDie = sides
    .filter((side) => side.node !== servedBy && goesOn(side === one ? other : one))
    .map(({ node }) => node)
    .sort()
  const stuck = sides.find(isStuck)
  const obstacle = stuck && !sides.some(goesOn) && obstacleOf(stuck, sides)
  if (obstacle) return { mayDie, limit: obstacle, blockedBy: stuck.node }
  for (const { node, report } of sides) {
    if (report.trouble !== undefined) return { mayDie, limit: { ...report.trouble, node } }
  }
  if (!isFree) {
    const { node } = one.report.vote === 'mine' || one.report.vote === 'moving' ? other : one
    return { mayDie, limit: { why: 'catching-up', node } }
  }
  const server = sides.find(({ node }) => node === servedBy)
  return { mayDie, ...(server && { limit: { why: 'served', node: server.node } }) }
}

/** Returns what keeps the other machine from going on without the one whose disk hangs. */
function obstacleOf(stuck: HeardSide, sides: readonly HeardSide[]): PairStanding['limit'] {
  const { vote, newest } = stuck.report
  if (vote === 'mine')
    return { why: 'alone', node: stuck.node, ...(newest && { since: newest.at }) }
  const other = sides.find((side) => side !== stuck)
  return other?.report.trouble && { ...other.report.trouble, node: other.node }
}
