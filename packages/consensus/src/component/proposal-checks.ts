/** The automatic checks that a node makes on a proposal before an operator sees it. */
import type { MemberStatus } from '@mycelium/component'
import {
  type Mandate,
  type MandatedState,
  nodeIdOf,
  publicKeyIn,
  publicKeyOf,
} from '@mycelium/identity'
import type { NodeId, UnixMs } from '@mycelium/interface'
import { DAY_MS } from '../constants.ts'
import type { Entry } from '../core/entry.ts'
import { decodeMemberChange } from '../core/members.ts'
import { describeApproval, objectionToApproval } from './archive-approvals.ts'
import { fullNodesIn } from './signed-genesis.ts'
import { MANDATE_ITEMS_MAX, type Motion } from './proposal.ts'
import { permitsOf, type DecidedState } from './decided-state.ts'
import {
  BFT_MEMBERS_MIN,
  MEMBERSHIP,
  POLICIES,
  POLICY_NAMES,
  type Rule,
  UPGRADES,
} from './terms.ts'

/**
 * How many new vote keys a node may get per day. Without a limit, a Byzantine node could use up the
 * log's membership changes.
 */
export const DAILY_SEATS_MAX = 8

/** The network as one node sees it. */
export interface NetworkView {
  readonly state: Pick<MandatedState, 'acts' | 'isNodeRevoked' | 'lastNumberOf'>
  readonly decidedState: DecidedState
  /** The network members that this node has heard of. */
  readonly known: readonly NodeId[]
  /** Those of `known` that are certainly members: the full nodes and the connected ones. */
  readonly certain: readonly NodeId[]
  readonly deciders: readonly NodeId[]
  readonly barred: readonly NodeId[]
  /** The members with a proven Byzantine fault. */
  readonly liars: readonly NodeId[]
}

export function networkViewOf(
  state: MandatedState,
  members: readonly MemberStatus[],
  log: Omit<NetworkView, 'state' | 'known' | 'certain'>,
): NetworkView {
  const among = (some: readonly MemberStatus[]): NodeId[] =>
    [...new Set([...fullNodesIn(state), ...some.map(({ node }) => node as NodeId)])].filter(
      (node) => !state.isNodeRevoked(publicKeyOf(node)),
    )
  const known = log.decidedState.mandate?.members ?? among(members)
  return { ...log, state, known, certain: among(members.filter((one) => one.state !== 'away')) }
}

/** Returns the quorum policy that covers the current and the decided members and keys. */
export function mandateOf({ state, known, decidedState }: NetworkView): Mandate {
  const permits = [
    ...state.acts.map(({ permit }) => permit),
    ...decidedState.duties.flatMap(permitsOf),
  ]
  return { members: known, permits: [...new Set(permits)] }
}

/** Returns whether all current acts stay valid without the node's facts above `lastNumber`. */
function mayCut({ state, decidedState }: NetworkView, node: NodeId, lastNumber: number): boolean {
  const kept = state.acts.filter(
    ({ fact }) => fact.number <= lastNumber || nodeIdOf(fact.issuer) !== node,
  )
  // Exclusions are safe, because any full node issues them again.
  const exclusions = decidedState.duties.filter(({ body }) => body.motion.type === 'exclude')
  const safe = new Set([...kept.map(({ permit }) => permit), ...exclusions.flatMap(permitsOf)])
  return (
    lastNumber <= state.lastNumberOf(publicKeyOf(node)) &&
    state.acts.every(({ permit }) => safe.has(permit))
  )
}

/** Returns why this node refuses to sign a motion, even if its operator approves. */
export function objectionTo(motion: Motion, view: NetworkView): string | undefined {
  const { mandate } = view.decidedState
  if (motion.type === 'policy') {
    return describeApproval(motion)
      ? objectionToApproval(motion, view.decidedState.policies)
      : objectionToPolicy(motion.name, motion.value)
  }
  if (motion.type === 'membership') return objectionToMandate(motion.mandate, view)
  if (mandate && Math.max(mandate.members.length, mandate.permits.length) + 2 > MANDATE_ITEMS_MAX) {
    return `members and keys have changed ${MANDATE_ITEMS_MAX} times by decision, which is the most`
  }
  if (motion.type === 'rotate') return undefined
  const { node } = motion
  if (publicKeyIn(node) === undefined) return `${node} is not a node id`
  if (view.state.isNodeRevoked(publicKeyOf(node))) return `${node} is permanently revoked`
  switch (motion.type) {
    case 'admit':
      return mandate ? undefined : 'a token is enough to join this network: mycelium token create'
    case 'pardon':
      return view.barred.includes(node) ? undefined : `${node} is not barred`
    case 'exclude':
      if (!view.known.includes(node)) return `${node} is not a member: see mycelium nodes`
      if (view.deciders.includes(node) && view.deciders.length <= 2) {
        const first = mandate ? `propose policy ${MEMBERSHIP} authority, then ` : ''
        return `fewer than two would be left to decide: ${first}use mycelium revoke NODE`
      }
      return mayCut(view, node, motion.lastNumber)
        ? undefined
        : `${node} has changed members or keys since: propose it again`
  }
}

function objectionToPolicy(name: string, value: string): string | undefined {
  const policy = POLICIES.get(name)
  if (name === UPGRADES && (value === 'authority' || value === 'quorum')) return undefined
  if (name === MEMBERSHIP || name === UPGRADES) return `${name} is authority or quorum`
  if (!policy) return `no such policy; there are ${POLICY_NAMES.join(', ')}`
  const { min, max } = policy
  const fits = /^(?:0|[1-9]\d*)$/.test(value) && Number(value) >= min && Number(value) <= max
  return fits ? undefined : `${name} is a whole number from ${min} to ${max}`
}

function objectionToMandate(mandate: Mandate | undefined, view: NetworkView): string | undefined {
  const { decidedState, deciders, known, certain } = view
  if (!mandate === !decidedState.mandate) return 'that is already in effect'
  if (mandate === undefined) return undefined
  if (deciders.length < BFT_MEMBERS_MIN) {
    return (
      `it takes ${BFT_MEMBERS_MIN} full nodes, not ${deciders.length}: ` +
      'fewer tolerate no Byzantine node, and the survivor of two could admit nobody'
    )
  }
  const { permits } = mandateOf(view)
  const isTrue =
    mandate.members.every((node) => known.includes(node)) &&
    certain.every((node) => mandate.members.includes(node)) &&
    JSON.stringify(mandate.permits) === JSON.stringify(permits)
  return isTrue ? undefined : 'its members or keys are out of date: propose it again'
}

/**
 * Returns the auto-approval rule that covers a motion. Pardons, the approval of code, and the
 * policies `membership` and `upgrades` always need an operator.
 */
export function ruleFor(motion: Motion, { liars }: NetworkView): Rule | undefined {
  if (motion.type === 'exclude') return liars.includes(motion.node) ? 'exclude-proven' : undefined
  if (motion.type === 'policy') return POLICIES.has(motion.name) ? 'policy' : undefined
  return motion.type === 'membership' || motion.type === 'pardon' ? undefined : motion.type
}

/** Returns whether a node may get another vote key, given these membership changes. */
export function maySeat(
  node: NodeId,
  entries: readonly { readonly body: Entry; readonly header: { readonly time: UnixMs } }[],
  now: UnixMs,
): boolean {
  const seats = entries.filter(({ body, header }) => {
    if (body.type !== 'change' || header.time <= now - DAY_MS) return false
    const change = decodeMemberChange(body)
    return change?.type === 'seat' && change.seat.signer === node
  })
  return seats.length < DAILY_SEATS_MAX
}
