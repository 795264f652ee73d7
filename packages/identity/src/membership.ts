import { createSystemClock, createSystemRandom } from '@mycelium/interface/system'
import { createCrypto } from './crypto.ts'
import { MemberNode } from './member-node.ts'
import type { Membership, MembershipDeps, MembershipInit } from './membership-types.ts'
import { NetworkRecords } from './network-records.ts'

/** Reads the identity of a node, or gives it one. */
export async function createMembership(
  deps: MembershipDeps,
  init: MembershipInit = {},
): Promise<Membership> {
  const { store, clock = createSystemClock(), random = createSystemRandom() } = deps
  const crypto = createCrypto()
  const { passphrase } = init
  const records = await NetworkRecords.open({ store, clock, random, crypto, passphrase })
  return new MemberNode({ ...deps, clock, random, crypto, records }, init)
}
