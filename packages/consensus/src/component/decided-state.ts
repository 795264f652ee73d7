/** The state that results from the decisions so far. It is the same on every node. */
import { type Act, type Mandate, permitOf, publicKeyOf } from '@mycelium/identity'
import type { NodeId } from '@mycelium/interface'
import { list, nested, optional, pair, struct, text } from '../wire.ts'
import { MANDATE, type Motion, PROPOSAL, type Proposal, PROPOSAL_BYTES_MAX } from './proposal.ts'

/** How many of the newest duties are kept. Each is executed moments after its decision. */
const DUTIES_MAX = 64

export interface DecidedState {
  readonly policies: readonly (readonly [name: string, value: string])[]
  /** The quorum policy. Without one, a single authority can admit, exclude and rotate keys. */
  readonly mandate: Mandate | undefined
  /** The decided proposals that a node must execute, or has executed. */
  readonly duties: readonly Proposal[]
}

export const DECIDED_STATE = struct<DecidedState>({
  policies: list(pair(text(64), text(64)), 256),
  mandate: optional(MANDATE),
  duties: list(nested(PROPOSAL, PROPOSAL_BYTES_MAX), DUTIES_MAX),
})

export const INITIAL_STATE: DecidedState = { policies: [], mandate: undefined, duties: [] }

export const policyIn = ({ policies }: DecidedState, name: string): string | undefined =>
  policies.find(([one]) => one === name)?.[1]

export function decidedStateAfter(before: DecidedState, proposal: Proposal): DecidedState {
  const { motion } = proposal.body
  if (motion.type === 'membership') return { ...before, mandate: motion.mandate }
  if (motion.type === 'policy') {
    const others = before.policies.filter(([name]) => name !== motion.name)
    return { ...before, policies: [...others, [motion.name, motion.value]] }
  }
  const mandate = before.mandate && {
    members: membersAfter(before.mandate.members, motion),
    permits: [...new Set([...before.mandate.permits, ...permitsOf(proposal)])],
  }
  if (motion.type === 'admit') return { ...before, mandate }
  return { ...before, mandate, duties: [...before.duties, proposal].slice(-DUTIES_MAX) }
}

/** Returns the state without the node's pending pardons, because a pardon applies only once. */
export function decidedStateAfterPardon(before: DecidedState, node: NodeId): DecidedState {
  const isOther = ({ body: { motion } }: Proposal): boolean =>
    motion.type !== 'pardon' || motion.node !== node
  return { ...before, duties: before.duties.filter(isOther) }
}

function membersAfter(members: readonly NodeId[], motion: Motion): readonly NodeId[] {
  if (motion.type === 'admit') return [...new Set([...members, motion.node])]
  return motion.type === 'exclude' ? members.filter((node) => node !== motion.node) : members
}

/** Returns the permits for the facts with which authorities execute a proposal. */
export const permitsOf = (proposal: Proposal): readonly string[] => actsOf(proposal).map(permitOf)

function actsOf({ body: { motion }, signer }: Proposal): readonly Act[] {
  if (motion.type === 'admit' && motion.isFull) {
    return [{ kind: 'authority-added', node: publicKeyOf(motion.node) }]
  }
  if (motion.type === 'exclude') {
    const node = publicKeyOf(motion.node)
    return [
      { kind: 'node-revoked', node, reason: 'removed' },
      { kind: 'authority-removed', node, lastNumber: motion.lastNumber },
    ]
  }
  if (motion.type !== 'rotate') return []
  return motion.what === 'network-key'
    ? [{ kind: 'key-rotated', newKey: motion.next, cause: 'scheduled' }]
    : [{ kind: 'isolation-rotated', issuer: publicKeyOf(signer), isolationHash: motion.next }]
}
