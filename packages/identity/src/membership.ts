import { type Closable } from '@mycelium/interface'
import { checkFactory } from '@mycelium/interface/arguments'
import { createSystemClock, createSystemRandom } from '@mycelium/interface/system'
import { publicKeyOf } from './core/ids.ts'
import { createCrypto } from './crypto.ts'
import { createMandated, type Mandated } from './mandated.ts'
import { MemberNode } from './member-node.ts'
import type { Membership, MembershipDeps, MembershipInit } from './membership-types.ts'
import { NetworkRecords } from './network-records.ts'
import { createNodeTypes, type NodeTypes } from './node-types.ts'
import type { Recovery } from './recovery.ts'

/** Loads a node's identity from the store, or creates one. */
export async function createMembership(
  deps: MembershipDeps,
  init: MembershipInit = {},
): Promise<Membership & Closable> {
  checkFactory(
    'createMembership',
    [deps, { store: 'object' }],
    [init, { passphrase: 'string?', versions: 'object?', approve: 'function?' }],
  )
  const { store, clock = createSystemClock(), random = createSystemRandom() } = deps
  const crypto = createCrypto()
  const { passphrase } = init
  const records = await NetworkRecords.open({ store, clock, random, crypto, passphrase })
  return new MemberNode({ ...deps, clock, random, crypto, records }, init)
}

/**
 * Returns the controls for a network that changes members and keys by quorum decision.
 *
 * @throws {NotMemberError} `ERR_IDENTITY_NOT_MEMBER`
 */
export function mandatedOf(membership: Membership): Mandated {
  return createMandated(nodeOf(membership).parts)
}

/** Returns the operations that make a member a full node, or a full node a light one. */
export function nodeTypesOf(membership: Membership): NodeTypes {
  return createNodeTypes(nodeOf(membership).parts)
}

/** Returns the ways back into the network for a member that was off for a long time. */
export function recoveryOf(membership: Membership): Recovery {
  return nodeOf(membership).recovery
}

/**
 * Returns true if this member knows that a node is revoked for good.
 *
 * @throws {NodeIdError} `ERR_IDENTITY_NODE_ID`
 */
export function isRevoked({ state }: Pick<Membership, 'state'>, node: string): boolean {
  return state?.isNodeRevoked(publicKeyOf(node)) === true
}

export function nodeOf(membership: Membership): MemberNode {
  if (membership instanceof MemberNode) return membership
  throw new TypeError('membership: must be one that createMembership has made')
}
