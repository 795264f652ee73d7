/** What may die of two machines with a third voter, from what each of them reports. */
import type { NodeId, UnixMs } from '@mycelium/interface'
import type { RaftId } from '@mycelium/raft/core'
import { PAIR_LEASE_BASE_MS, PAIR_LEASE_MS_MIN } from '../constants.ts'
import type { ProbeReport } from './probes.ts'

/** What keeps one machine from taking the vote. Their numbers travel: append only. */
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
  /** What the place said. */
  readonly error?: string
}

/**
 * Why not either of two machines may die; of `node`, where one is named.
 *
 * - `forming`: the third voter is being set up or changed.
 * - `unable`: it does not know the place, or runs a version without third voters.
 * - `silent`: it is not heard, and nobody holds the vote yet.
 * - `alone`: it holds the vote, and the other is away.
 * - `waiting`: it holds the vote and is away itself. The other must not go on.
 * - `catching-up`: it lacks what the other wrote alone, or the vote is on its way back.
 * - `place-away`, `place-full`: the place does not answer it, or takes nothing from it.
 * - `place-empty`, `place-lost`: it finds no records there, or fewer than there were.
 * - `place-apart`: it does not find there what the other writes: each has a copy.
 * - `split`: both have held the vote at once, and their states may differ.
 * - `disk-stuck`: its disk stores nothing.
 * - `behind`: its log is older than the records say.
 * - `served`: it serves the place itself.
 */
export type PairLimit = Trouble['why'] | 'silent' | 'alone' | 'waiting' | 'catching-up' | 'served'

/** Where two machines and a place stand. */
export interface PairStanding {
  /** Id of the place that has the third voter; absent while there is none. */
  readonly place?: string
  /** The death of any one of them is borne now. */
  readonly mayDie: readonly NodeId[]
  /** Why they are fewer than two. */
  readonly limit?: {
    readonly why: PairLimit
    readonly node?: NodeId
    /** When the vote was taken, by the clock of `node`. */
    readonly since?: UnixMs
    /** What the place said. */
    readonly error?: string
  }
  /** The time to live with which a lease outlasts the other machine, if 3.5 s are too short. */
  readonly leaseTtlMs?: number
}

/** Who has the vote, as one machine sees it. `moving`: it is creating a record. Append only. */
export const VOTE_STATES = ['free', 'mine', 'theirs', 'moving'] as const

/** What one machine says of one third voter. */
export interface SeatReport {
  readonly third: RaftId
  /** The other of the pair. */
  readonly other: RaftId
  /** It votes, and no change of voters is under way. */
  readonly isSettled: boolean
  readonly isAlone: boolean
  readonly vote: (typeof VOTE_STATES)[number]
  /** The newest record that it knows. */
  readonly newest?: { readonly number: number; readonly at: UnixMs; readonly bytes: Uint8Array }
  readonly trouble?: Trouble
  readonly troubleMs: number
  readonly slowestMs: number
  readonly probes: ProbeReport
}

export interface PairSide {
  readonly node: NodeId
  /** `undefined`: nothing is heard of it. */
  readonly report: SeatReport | undefined
}

type Verdict = Pick<PairStanding, 'mayDie' | 'limit'>
type HeardSide = PairSide & { readonly report: SeatReport }

/** @param sides - the own one first */
export function standingOf(
  sides: readonly [PairSide, PairSide],
  place: { readonly id: string; readonly servedBy?: NodeId },
): PairStanding {
  const [one, other] = isHeard(sides[0]) ? sides : [sides[1], sides[0]]
  const slowestMs = Math.max(...sides.map(({ report }) => report?.slowestMs ?? 0))
  // Just before a renewal two thirds are left: for silence, the taking, and an election.
  const leaseTtlMs = PAIR_LEASE_BASE_MS + 2 * slowestMs
  const areBoth = isHeard(one) && isHeard(other) && !one.report.isAlone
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

function isHolding(report: SeatReport | undefined): boolean {
  return report?.vote === 'mine' && report.trouble?.why !== 'disk-stuck'
}

/** Whoever has the vote, it is worth nothing. */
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
  return { mayDie: [], limit: trouble ? { ...trouble, node } : { why: 'silent', node: missed } }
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
