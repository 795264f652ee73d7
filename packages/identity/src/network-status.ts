import { validityOf } from './core/certificate.ts'
import { authorityIdsOf } from './authority-ids.ts'
import type { UnixSeconds } from './core/model.ts'
import type { MembershipStatus } from './membership-types.ts'
import type { MemberRecords } from './network-records.ts'

/** Returns the `network` part of a member's status. */
export function networkStatusOf(
  member: MemberRecords,
  isAuthority: boolean,
  now: UnixSeconds,
): NonNullable<MembershipStatus['network']> {
  const { state, own } = member
  return {
    id: state.network,
    name: state.genesis.name,
    certificate: own,
    isDegraded: validityOf(own, now) === 'expired',
    isAuthority,
    lacksIsolationKey: member.isolationKeys(now).length < state.isolationHashes(now).length,
    authorities: [...authorityIdsOf(state)],
    authorityThreshold: state.genesis.quorum.authorityThreshold,
    rotations: state.rotations.length,
    facts: state.factCount,
    factsHeld: state.heldCount,
  }
}
