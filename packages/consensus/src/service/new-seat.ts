import type { Proposal } from '../consensus-types.ts'
import { MEMBER_CHANGES_MAX } from '../constants.ts'
import type { Lineage } from '../core/lineage.ts'
import { decodeMemberChange } from '../core/members.ts'
import { demand } from '../core/signed.ts'

/**
 * Checks the only membership change that a service allows: a member replaces its own vote key. Each
 * has an equal share of the log's changes, so a Byzantine one cannot use up those of the others.
 *
 * @throws {UnprovenError} the change is not allowed
 */
export function checkNewSeat(
  proposal: Pick<Proposal, 'key' | 'data' | 'proposer'>,
  { genesis, changes }: Lineage,
): void {
  const { proposer } = proposal
  const change = decodeMemberChange(proposal)
  const isOwnSeat = change?.type === 'seat' && change.seat.signer === proposer
  demand(isOwnSeat, `${proposer} has proposed neither commands nor its own seat`)
  const share = Math.floor(MEMBER_CHANGES_MAX / genesis.founders.length)
  const own = changes.filter(
    ({ entry: { body } }) => 'proposer' in body && body.proposer === proposer,
  )
  demand(own.length < share, `${proposer} has already replaced its vote key ${share} times`)
}
