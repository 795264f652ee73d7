/**
 * Plans the next change of the Raft group's voters and learners. It is a pure function of what the
 * leader sees, so that each rule can be tested separately.
 *
 * There are 1, 3, 5 or 7 voters, because an even number tolerates no more failures than the odd one
 * below it. Of two nodes only one votes, since with both voting the failure of either would stop
 * the group. A voter that stays silent is replaced by a caught-up learner in one joint change, so
 * that a majority never needs fewer nodes than before. Silence alone never reduces the number of
 * voters, and no change is made that the new voters could not commit at once.
 *
 * If the replicas have sites, no site gets half of the votes, so that a majority remains without
 * any one of them. Only this rule may take fewer voters than there could be.
 *
 * Two nodes both vote if they have a witness as the third voter. A witness is no replica: it is
 * never silent, behind or pinned. It belongs to its pair, and is removed by the change that ends
 * the pair.
 */
import type { MonotonicMs, NodeId } from '@mycelium/interface'
import type { Membership, MembershipChange } from '@mycelium/raft/core'
import { LEARNER_LAG_MAX, LEARNERS_MAX } from '../../constants.ts'
import { isWitness } from '../witness/witness-names.ts'

/** The role that an operator has fixed for a node. */
export type Pin = 'voter' | 'learner' | 'removed'

/** A node with a log, as the leader sees it. */
export interface Replica {
  readonly raftId: string
  readonly node: NodeId
  /** True if it has recently offered itself and is long-lived, so it may vote. */
  readonly maySteer: boolean
  /**
   * True if the node has returned with another disk, so this Raft id will never be heard from
   * again.
   */
  readonly isSuperseded: boolean
  /** True if it was heard from within the last election timeout. */
  readonly isActive: boolean
  readonly silentSince?: MonotonicMs
  /**
   * The number of entries that it lacks. Absent if it is no member yet, or has not responded as
   * one.
   */
  readonly lag?: number
  readonly uptimeMs: number
  readonly pin?: Pin
  /** True if its machine is about to go off. It then neither leads nor votes, if others can. */
  readonly isDrained?: boolean
  /** Its site, if the group is to survive the loss of one. */
  readonly site?: string | undefined
}

export interface PlanInput {
  readonly self: string
  readonly membership: Membership
  readonly replicas: readonly Replica[]
  readonly now: MonotonicMs
  readonly votersMax: number
  readonly replaceAfterMs: number
  /** A new witness voter, which the leader and its {@link partnerOf} have both seen. */
  readonly offeredWitness?: string | undefined
  /** True if the current witness voter's witness is still configured. */
  readonly isWitnessListed?: boolean
}

export type Plan =
  | { readonly type: 'change'; readonly change: MembershipChange; readonly why: string }
  /** The leader has to leave the voters, so another must lead first. */
  | { readonly type: 'hand-over'; readonly to: string }

/** Returns the next change, if one is due. There is none during a joint configuration. */
export function planMembers(input: PlanInput): Plan | undefined {
  if (input.membership.votersOutgoing.length > 0) return undefined
  const plan = dropLearner(input) ?? addLearner(input) ?? formPair(input) ?? changeMachines(input)
  return plan ?? handOverIfDrained(input)
}

function handOverIfDrained({ self, replicas, membership }: PlanInput): Plan | undefined {
  if (!replicas.some(({ raftId, isDrained }) => raftId === self && isDrained)) return undefined
  const to = replicas.find(
    (one) => membership.voters.includes(one.raftId) && !one.isDrained && isReady(one),
  )
  return to && { type: 'hand-over', to: to.raftId }
}

/** Returns the replica with which the leader would share a witness: the only other eligible one. */
export function partnerOf(input: PlanInput): Replica | undefined {
  const fit = fitOf(input)
  if (input.votersMax < 3 || fit.length !== 2) return undefined
  const [other, ...more] = fit.filter(({ raftId }) => raftId !== input.self)
  return more.length === 0 ? other : undefined
}

/** Returns the largest odd number of voters that `fit` eligible nodes and `votersMax` allow. */
export function votersWanted(fit: number, votersMax: number): number {
  const most = Math.max(1, Math.min(fit, votersMax))
  return most % 2 === 1 ? most : most - 1
}

/**
 * Returns the most voters, up to the odd number `wanted`, of which each site has fewer than half.
 * Earlier candidates are taken first. Returns undefined if there are fewer than three sites.
 */
export function spreadOverSites<Candidate extends Pick<Replica, 'site'>>(
  candidates: readonly Candidate[],
  wanted: number,
): Candidate[] | undefined {
  for (let count = wanted; count >= 3; count -= 2) {
    const taken: Candidate[] = []
    for (const one of candidates) {
      const near = taken.filter(({ site }) => site === one.site).length
      if (one.site !== undefined && 2 * (near + 1) < count) taken.push(one)
      if (taken.length === count) return taken
    }
  }
  return undefined
}

function change(why: string, ...changes: MembershipChange['changes']): Plan {
  return { type: 'change', why, change: { transition: 'auto', changes } }
}

function isUnwanted({ isSuperseded, pin }: Replica): boolean {
  return isSuperseded || pin === 'removed'
}

function dropLearner({ membership, replicas, now, replaceAfterMs }: PlanInput): Plan | undefined {
  const learners = new Set(membership.learners)
  const own = replicas.filter(({ raftId }) => learners.has(raftId))
  const gone =
    own.find(isUnwanted) ??
    // Make room for a reachable node, since an unreachable learner is of no use.
    (own.length >= LEARNERS_MAX && hasNewcomer({ membership, replicas })
      ? own.find(({ maySteer, silentSince: since }) => {
          return !maySteer && since !== undefined && now - since >= replaceAfterMs
        })
      : undefined)
  return gone && change('learner gone', { type: 'remove', id: gone.raftId })
}

function newcomers({
  membership,
  replicas,
}: Pick<PlanInput, 'membership' | 'replicas'>): Replica[] {
  const members = new Set([...membership.voters, ...membership.learners])
  return replicas
    .filter((one) => one.maySteer && !isUnwanted(one) && !members.has(one.raftId))
    .sort(byFitness)
}

function hasNewcomer(input: Pick<PlanInput, 'membership' | 'replicas'>): boolean {
  return newcomers(input).length > 0
}

function addLearner(input: PlanInput): Plan | undefined {
  if (input.membership.learners.length >= LEARNERS_MAX) return undefined
  const [first] = newcomers(input)
  return first && change('new learner', { type: 'add-learner', id: first.raftId })
}

/** Orders replicas: promoted ones first, then by longest uptime, then by id. */
function byFitness(one: Replica, other: Replica): number {
  const rank = ({ pin }: Replica): number => (pin === 'voter' ? 0 : 1)
  return (
    rank(one) - rank(other) || other.uptimeMs - one.uptimeMs || (one.raftId < other.raftId ? -1 : 1)
  )
}

function mayVote(one: Replica): boolean {
  return !isUnwanted(one) && one.pin !== 'learner'
}

/** Returns whether a replica could vote now. */
export function isReady({ maySteer, isActive, lag }: Replica): boolean {
  return maySteer && isActive && lag !== undefined && lag <= LEARNER_LAG_MAX
}

function fitOf({ replicas, membership: { voters, learners } }: PlanInput): readonly Replica[] {
  return replicas
    .filter(mayVote)
    .filter(
      ({ raftId: id, maySteer }) => voters.includes(id) || (maySteer && learners.includes(id)),
    )
}

/** Demotes a voter to a learner, or removes it if it is no replica or is unwanted. */
function dropVoter({ replicas }: PlanInput, id: string): MembershipChange['changes'][number] {
  const isKept = replicas.some((one) => one.raftId === id && !isUnwanted(one))
  return { type: isKept ? 'add-learner' : 'remove', id }
}

function formPair(input: PlanInput): Plan | undefined {
  const { self, offeredWitness, membership } = input
  const partner = partnerOf(input)
  if (offeredWitness === undefined || partner === undefined || !isReady(partner)) return undefined
  const next = [self, partner.raftId, offeredWitness]
  const added = next.filter((id) => !membership.voters.includes(id))
  const dropped = membership.voters.filter((id) => !next.includes(id))
  return change(
    'third voter',
    ...added.map((id) => ({ type: 'add-voter' as const, id })),
    ...dropped.map((id) => dropVoter(input, id)),
  )
}

/** Changes the voters. A pair stays, even with one machine down, until a third machine can vote. */
function changeMachines(input: PlanInput): Plan | undefined {
  const { voters } = input.membership
  const plan = changeVoters(input)
  const third = voters.find(isWitness)
  if (third === undefined) return plan
  const isWhole = fitOf(input).filter(({ raftId }) => voters.includes(raftId)).length === 2
  const changes = plan?.type === 'change' ? plan.change.changes : []
  const isGrowing = changes.some(({ type }) => type === 'add-voter')
  if (isWhole && input.isWitnessListed && input.votersMax >= 3 && !isGrowing) return undefined
  return plan?.type === 'change' ? change(plan.why, ...changes, dropVoter(input, third)) : plan
}

function changeVoters(input: PlanInput): Plan | undefined {
  const { membership, replicas, now, replaceAfterMs, votersMax, self } = input
  const byId = new Map(replicas.map((one) => [one.raftId, one]))
  const known = (ids: readonly string[]): Replica[] => ids.flatMap((id) => byId.get(id) ?? [])
  const voters = known(membership.voters)
  const ready = known(membership.learners)
    .filter((one) => mayVote(one) && isReady(one))
    .sort(byFitness)
  const wanted = votersWanted(fitOf(input).length, votersMax)
  // A voter that an operator dismissed goes. A silent one or one without its disk stays until
  // replaced.
  const wantedVoters = voters.filter(({ pin }) => pin !== 'removed' && pin !== 'learner')
  const isLost = ({ isSuperseded, silentSince }: Replica): boolean =>
    isSuperseded || (silentSince !== undefined && now - silentSince >= replaceAfterMs)
  const lost = wantedVoters.filter(isLost).sort(byFitness)
  const present = wantedVoters.filter((one) => !isLost(one)).sort(byFitness)
  const stays = present.filter(({ isDrained }) => !isDrained)
  // Drop the leader last of all, because each change of leader delays clients.
  stays.sort((one, other) => Number(other.raftId === self) - Number(one.raftId === self))
  const spare = ready.filter(({ isDrained }) => !isDrained)
  // A drained machine votes only if no other can.
  const drained = [...present, ...ready].filter(({ isDrained }) => isDrained)
  const next =
    chosenBySite([...stays, ...spare], wanted) ??
    chosen({ preferred: [...stays, ...spare, ...drained, ...lost], stays, wanted })
  return stepTo({ input, voters, next, self })
}

/** Spreads the voters over the sites, unless that would take the vote from a promoted node. */
function chosenBySite(able: readonly Replica[], wanted: number): readonly Replica[] | undefined {
  const pinned = able.filter(({ pin }) => pin === 'voter')
  const spread = spreadOverSites([...new Set([...pinned, ...able])], wanted)
  return pinned.every((one) => spread?.includes(one)) ? spread : undefined
}

/** Chooses the next voters: those that stay, then ready learners, then silent voters. */
function chosen({
  preferred,
  stays,
  wanted,
}: {
  readonly preferred: readonly Replica[]
  readonly stays: readonly Replica[]
  readonly wanted: number
}): readonly Replica[] {
  const pinned = preferred.filter(
    (one) => one.pin === 'voter' && one.isActive && !one.isSuperseded && !one.isDrained,
  )
  const rest = preferred.filter((one) => !pinned.includes(one))
  const all = [...pinned, ...rest]
  const count = votersWanted(all.length, wanted)
  // With too few candidates, take an odd number of them, but never fewer than stay.
  return all.slice(0, Math.max(count, Math.min(stays.length, wanted)))
}

function stepTo({
  input,
  voters,
  next,
  self,
}: {
  readonly input: PlanInput
  readonly voters: readonly Replica[]
  readonly next: readonly Replica[]
  readonly self: string
}): Plan | undefined {
  const nextIds = new Set(next.map(({ raftId }) => raftId))
  const nowIds = new Set(input.membership.voters)
  const added = next.filter(({ raftId }) => !nowIds.has(raftId))
  const dropped = voters.filter(({ raftId }) => !nextIds.has(raftId))
  if (added.length === 0 && dropped.length === 0) return undefined
  if (next.length === 0) return undefined
  const active = next.filter((one) => one.isActive || one.raftId === self)
  if (active.length * 2 <= next.length) return undefined // the new voters could not commit it
  const why = dropped.some(({ silentSince }) => silentSince !== undefined) ? 'silent' : 'voters'
  if (dropped.some(({ raftId }) => raftId === self)) {
    const [to] = active.filter(({ raftId }) => raftId !== self && nowIds.has(raftId))
    // If no current voter can take over, add the new ones first and hand over later.
    if (to !== undefined) return { type: 'hand-over', to: to.raftId }
    if (added.length === 0) return undefined
    return change('voters', ...added.map(({ raftId: id }) => ({ type: 'add-voter' as const, id })))
  }
  return change(
    why,
    ...added.map(({ raftId: id }) => ({ type: 'add-voter' as const, id })),
    ...dropped.map(({ raftId }) => dropVoter(input, raftId)),
  )
}
