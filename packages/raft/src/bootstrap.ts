import type { NodeId } from '@mycelium/interface'
import { checkFields, checkType } from '@mycelium/interface/arguments'
import type { Snapshot } from './core/types.ts'
import { MEMBERS_MAX } from './wire.ts'

/** One of the first voters of a group. */
export interface Founder {
  /** The node's id: `self` of its transport. */
  readonly node: NodeId
  /** The disk id of its log. */
  readonly diskId: string
}

/**
 * Creates the `bootstrap` snapshot of a new group, with an empty state. All founders must pass the
 * same list, in any order.
 *
 * @throws {RangeError} if the list is empty or too long, or names a node twice
 */
export function createBootstrap(founders: readonly Founder[]): Snapshot {
  checkType('founders', founders, 'array')
  for (const one of founders) checkFields('founder', one, { node: 'string', diskId: 'string' })
  const nodes = founders.map(({ node }) => node)
  if (nodes.length < 1 || nodes.length > MEMBERS_MAX) {
    throw new RangeError(`founders must be 1 to ${MEMBERS_MAX}, got ${nodes.length}`)
  }
  const twice = nodes.find((node, index) => nodes.indexOf(node) !== index)
  if (twice !== undefined) throw new RangeError(`founders must differ, got ${twice} twice`)
  const voters = founders.map(({ node, diskId }) => `${node}/${diskId}`).sort()
  return {
    id: { term: 1, index: 1 },
    membership: { voters, votersOutgoing: [], learners: [], learnersNext: [], autoLeave: false },
    data: new Uint8Array(),
  }
}
