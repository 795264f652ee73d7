/**
 * Decides whether a member of a store is ready, which means that the next one may be stopped. A
 * member that is merely down is no obstacle, because the others must be able to start without it.
 */
import type { NodeId } from '@mycelium/interface'
import { VOTERS_MAX } from '../../constants.ts'
import { nodeOf } from './leader-membership.ts'
import type { PairLimit, PairStanding } from '../witness/pair-standing.ts'
import { votersWanted } from './plan-members.ts'
import type { Listing } from './plan-removals.ts'
import { addressOf, isWitness } from '../witness/witness-names.ts'
import {
  answers,
  groupOf,
  listingOf,
  nodesOf,
  noteOf,
  type ReplicaNote,
  replicasOf,
  type Survey,
  votersOf,
} from './listing.ts'

export interface Wanted {
  /** The position that this member must have applied, unless a restore replaces that group. */
  readonly position?: Pick<ReplicaNote, 'applied' | 'group'> | undefined
  /** The fewest voters. A witness counts. */
  readonly voters: number
}

/** Returns what this member waits for, as a clause for people, or `undefined` if it is ready. */
export function obstacleOf(survey: Survey, wanted: Wanted): string | undefined {
  const group = groupOf(survey)
  if (group === undefined) return 'no member has the store yet'
  const listing = listingOf(survey)
  return (
    groupObstacle(survey, group) ??
    removalObstacle(survey, listing) ??
    ownObstacle(survey, { group, listing, wanted }) ??
    listObstacle(survey, group) ??
    votersObstacle(survey, { group, listing, wanted })
  )
}

/** The limits of a pair that end by themselves while both members run. */
const PASSING: ReadonlySet<PairLimit> = new Set(['forming', 'silent', 'alone', 'catching-up'])

/** Like {@link obstacleOf}, for the vote of a witness. One that is merely down is no obstacle. */
export function pairObstacle(survey: Survey, pair: PairStanding | undefined): string | undefined {
  if (pair?.place === undefined || pair.limit === undefined) return undefined
  const areBoth = nodesOf(votersOf(groupOf(survey))).every((node) => answers(survey, node))
  return areBoth && PASSING.has(pair.limit.why) ? "the witness's vote is not free yet" : undefined
}

interface Parts {
  readonly group: ReplicaNote
  readonly listing: Listing
  readonly wanted: Wanted
}

/** After a restore, members that are still in the former group accept writes that will be lost. */
function groupObstacle({ notes, answering }: Survey, { group }: ReplicaNote): string | undefined {
  const apart = [...answering].filter(
    (peer) => (notes.get(peer)?.replica?.group ?? group) !== group,
  )
  return apart.length === 0 ? undefined : `${apart.join(', ')} has another generation of the store`
}

function removalObstacle(survey: Survey, listing: Listing): string | undefined {
  const { staying, leaving, released } = listing
  if (leaving.length === 0) return undefined
  const head = `the removal of ${leaving.join(', ')}`
  const { self, own } = survey
  if (released.length < leaving.length) {
    const holders = [self, ...own.peers].filter((node) =>
      leaving.some((one) => noteOf(survey, node)?.released.includes(one) === false),
    )
    if (holders.length > 0) return `${head} is held back by ${holders.join(', ')}`
  }
  const missing = staying.filter((node) => !answers(survey, node))
  if (staying.length - missing.length < votersWanted(staying.length, VOTERS_MAX)) {
    return `${head} needs ${missing.join(', ')} to be running`
  }
  const older = own.peers.filter((node) => answers(survey, node) && !survey.notes.has(node))
  if (older.length === 0) return `${head} is in progress`
  return `${head} needs a leader other than ${older.join(', ')}, whose version is older`
}

function ownObstacle(survey: Survey, { group, listing, wanted }: Parts): string | undefined {
  const { self, own } = survey
  if (!listing.staying.includes(self)) return 'a majority of the voters does not list this member'
  const voters = votersOf(group)
  const { raftId = '', applied = 0 } = own.replica ?? {}
  if (![...voters, ...group.learners].includes(raftId)) return 'this member is not a replica yet'
  const { position } = wanted
  if (position?.group === group.group && applied < position.applied) {
    return 'this member is catching up'
  }
  const hasFormerVote = voters.some((id) => nodeOf(id) === self && id !== raftId)
  return hasFormerVote ? 'the vote of its former directory is being replaced' : undefined
}

/** Covers the time in which this member's list lacks a replica, and a majority still has it. */
function listObstacle(survey: Survey, group: ReplicaNote): string | undefined {
  const { own, notes, answering } = survey
  const unlisted = replicasOf(group).filter((node) => !own.list.includes(node))
  if (unlisted.length === 0) return undefined
  const voters = nodesOf(group.voters)
  const silent = voters.filter((node) => !answers(survey, node))
  // The list of such a voter may complete the majority.
  const unasked = silent.filter((node) =>
    [...answering].some((peer) => notes.get(peer)?.peers.includes(node)),
  )
  if (unasked.length > 0) return `${unasked.join(', ')} has not told its list`
  const gone = silent.filter((node) => unlisted.includes(node))
  if (gone.length === 0 || 2 * (voters.length - silent.length - 1) > voters.length) return undefined
  return (
    `${gone.join(', ')} is unreachable and still votes: ` +
    'it is removed when a majority of the voters have a list without it'
  )
}

function votersObstacle(survey: Survey, { group, listing, wanted }: Parts): string | undefined {
  const voters = votersOf(group)
  const running = listing.staying.filter((node) => answers(survey, node))
  const replicas = running.flatMap((node) => noteOf(survey, node)?.replica ?? [])
  const able = running.filter(
    (node) => node === survey.self || survey.notes.get(node)?.hasFailed === false,
  )
  const fit = new Set([...nodesOf(voters), ...able])
  const seats = fit.size + Number(listing.hasWitness && running.length === 2)
  const due = Math.max(wanted.voters, votersWanted(seats, VOTERS_MAX))
  if (voters.length < due) return `the store has ${voters.length} of ${due} voters`
  const third = voters.find(isWitness)
  if (third !== undefined && (fit.size > 2 || isDisowned(survey, third, nodesOf(voters)))) {
    return 'the former witness still votes'
  }
  // A voter that has not applied the last change still needs a majority of the former voters.
  const isCurrent = (one: ReplicaNote): boolean =>
    one.votersOutgoing.length === 0 && votersOf(one).join() === voters.join()
  const own = replicas.filter(({ raftId }) => voters.includes(raftId))
  return [group, ...own].every(isCurrent) ? undefined : 'the voters are changing'
}

/** Returns whether both members of a pair were opened without the witness that votes. */
function isDisowned(survey: Survey, third: string, pair: readonly NodeId[]): boolean {
  const notes = pair.map((node) => noteOf(survey, node))
  return notes.every((note) => note !== undefined && note.witness !== addressOf(third).place)
}
