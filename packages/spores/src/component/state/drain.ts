/** The part of the shared state in drains and shutdowns. The leader moves votes by itself. */
import type {
  Departure,
  Duty,
  NodeContext,
  ShutdownProgress,
  ShutdownStep,
} from '@mycelium/component'
import { LEARNER_LAG_MAX } from '../../constants.ts'
import type { MembersView, MemberView } from '../../core/protocol/model.ts'
import type { PairLimit, PairStanding } from '../../core/witness/pair-standing.ts'
import { describeLimit } from '../../core/witness/status-words.ts'
import type { PrimaryStatus } from '../../primary/primary-status.ts'

const WITNESS = 'witness'
/** The limits of a pair that pass without help while both machines run. */
const PASSING: readonly (PairLimit | undefined)[] = ['forming', 'catching-up', 'silent', 'alone']

type Witnessed = Pick<PrimaryStatus, 'pair' | 'votingPlaces'>

const nodesOf = (members: readonly MemberView[]): string[] => members.map(({ node }) => node)
const isCurrent = ({ lag = 0 }: MemberView): boolean => lag <= LEARNER_LAG_MAX

/**
 * Lists what the shared state needs of the machine.
 *
 * @param view - the leader's view. Who is reachable is left to the caller.
 * @param hasDiskFault - tells who cannot store entries, although it may have all of them so far
 */
export function voteDuties(
  view: MembersView,
  witnessed: Witnessed,
  { node, isSudden }: Departure,
  hasDiskFault: NodeContext['hasDiskFault'],
): Duty[] {
  const { members, leader } = view
  const { pair, votingPlaces } = witnessed
  const voters = members.filter(({ role }) => role !== 'learner')
  if (!nodesOf(voters).includes(node)) return []
  const limit = pair?.limit && describeLimit(pair.limit, String)
  const isSound = (member: MemberView): boolean => hasDiskFault?.(member.node) !== true
  const candidates = nodesOf(members.filter(isSound))
  const faulty = members.find((member) => member.node !== node && !isSound(member))
  const otherwise = limit ? `see to the witness, since ${limit}` : 'start or add another full node'
  const fix = faulty ? `see to the disk of ${faulty.node}, which is full or faulty` : otherwise
  const message = 'the shared state has no majority, so nothing can change or fail over'
  const loss = { name: 'majority', message, fix }
  const handed = { holders: [node], needed: 1, candidates, loss }
  const count = voters.length + (votingPlaces ? 1 : 0)
  // The number of votes is even only in the middle of a change.
  if (count % 2 === 0 && !isSudden) return [{ ...handed, waitsFor: 'the change of the voters' }]
  const votes: Duty = {
    holders: [
      ...nodesOf(voters.filter(isSound).filter(isCurrent)),
      ...(canVote(pair, node) ? [WITNESS] : []),
    ],
    needed: Math.floor(count / 2) + 1,
    candidates: [...candidates, ...(PASSING.includes(pair?.limit?.why) ? [WITNESS] : [])],
    waitsFor: limit ? `the witness, since ${limit}` : 'other machines to have a majority of votes',
    loss,
  }
  // A new voter needs a majority of the old ones, whereas a new leader is simply elected.
  if (isSudden) return [{ ...votes, candidates: [] }]
  return leader === node ? [votes, { ...handed, waitsFor: 'another voter to lead' }] : [votes]
}

/** Returns true if the witness would give the other machine its vote, or has given it. */
function canVote(pair: PairStanding | undefined, node: string): boolean {
  const { mayDie = [], limit } = pair ?? {}
  return mayDie.some((one) => one === node) || (limit?.why === 'alone' && limit.node !== node)
}

/** Lists what keeps the shared state from tolerating the next machine's departure. */
export function voteWaits(
  { members }: MembersView,
  { pair }: Witnessed,
  { node }: Departure,
): string[] {
  const own = members.filter((member) => member.node === node)
  const isPassing = PASSING.includes(pair?.limit?.why) && !lacksOther(pair, node)
  const isBehind = !own.every(isCurrent) || (own.length > 0 && isPassing)
  return isBehind ? [`the shared state to be in sync on ${node}`] : []
}

/** Returns true if the other machine of the pair is unreachable, which no wait would mend. */
function lacksOther(pair: PairStanding | undefined, node: string): boolean {
  const { why, node: subject, unreachable } = pair?.limit ?? {}
  if (why === 'silent') return subject !== node
  return subject === node && (why === 'alone' || unreachable !== undefined)
}

/** Waits at the end of a shutdown until the witness's vote is free, if it can become so. */
export function freeVote(
  { pair }: Pick<Witnessed, 'pair'>,
  { phase, scope }: Pick<ShutdownStep, 'phase' | 'scope'>,
): ShutdownProgress {
  const limit = phase === 'flush' && scope === 'network' ? pair?.limit : undefined
  if (limit === undefined) return { waits: [], problems: [] }
  const why = describeLimit(limit, String)
  if (limit.why === 'forming' || limit.why === 'catching-up')
    return { waits: [`the witness's vote to be free, since ${why}`], problems: [] }
  const problem =
    limit.why === 'alone'
      ? `only ${limit.node} can return alone, because it holds the witness's vote`
      : `a machine may be unable to return alone, because ${why}`
  return { waits: [], problems: [problem] }
}
