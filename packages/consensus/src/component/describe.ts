/** Describes a log, its proposals and its members' trust for users. */
import type { ComponentStatus, Standing } from '@mycelium/component'
import { createCrypto } from '@mycelium/identity'
import type { NodeId } from '@mycelium/interface'
import type { TrustPoint } from '../consensus-types.ts'
import { HEADER } from '../core/certificate.ts'
import { liarsMaxOf, quorumOf } from '../core/members.ts'
import { hashOf } from '../core/signed.ts'
import { TRUST_PREFERRED, type TrustCause } from '../core/trust.ts'
import { encodeDecisionCertificate } from '../documents.ts'
import { encode } from '../wire.ts'
import { CHARTER } from './signed-genesis.ts'
import type { CommandResult, LogStatus, ProposalStatus } from './commands.ts'
import type { Reconciler, ReconcilerDeps } from './reconciler.ts'
import { objectionTo } from './proposal-checks.ts'
import { PROPOSAL_MS, wordsOf } from './proposal.ts'
import { MEMBERS_FOR_A_LIAR } from './terms.ts'

const CAUSES: Readonly<Record<TrustCause, string>> = {
  founder: 'founded the log',
  admitted: 'became a member',
  agreed: 'gave a final result',
  contradicted: 'gave a wrong result',
  lied: 'lied',
  idle: 'gave no final result for long',
  pardoned: 'was pardoned',
}

const counted = (count: number, what: string): string => `${count} ${what}${count === 1 ? '' : 's'}`

/** Describes the quorum and the fault tolerance of a log with this many members. */
export function bearingOf(count: number): string {
  const liars = liarsMaxOf(count)
  const bears =
    liars > 0 ? counted(liars, 'liar') : `crashes only: to bear a liar takes ${MEMBERS_FOR_A_LIAR}`
  return `${quorumOf(count)} of ${counted(count, 'full node')} must agree; bears ${bears}`
}

export function statusOf(deps: ReconcilerDeps, council: Reconciler): LogStatus {
  const { log, height, members, quorum, liarsMax, role } = council.consensus.status
  const reached = council.voters.length
  const open = role === 'follower' ? [] : openProposalsOf(deps, council)
  const waiting = open.filter(
    ({ id, state, objection }) =>
      state === 'pending' && !objection && deps.docket.items.get(id)?.isApproved === undefined,
  ).length
  const apart = [...deps.lobby.cards.values()].filter((card) => (card.log ?? log) !== log).length
  const message = [
    bearingOf(members.length),
    role === 'follower' && 'this node follows',
    role === 'unseated' && 'this node waits for its new vote key to be decided',
    reached < quorum &&
      `${reached === 0 ? 'none' : `only ${reached}`} can vote now ` +
        `(if that is for good: mycelium decisions refound)`,
    reached >= quorum &&
      council.absent.length > 0 &&
      `${council.absent.length} unreachable, ${reached - quorum} more may fail`,
    apart > 0 && `another log is followed by ${counted(apart, 'node')}`,
    waiting > 0 && `${counted(waiting, 'proposal')} to answer`,
  ]
    .filter(Boolean)
    .join('; ')
  return {
    log,
    height: Number(height),
    members: [...members],
    reached,
    quorum,
    liarsMax,
    waiting,
    message,
  }
}

/** Warns while the members can still be changed: after one more failure only a new log helps. */
export function warningsOf(council: Reconciler): NonNullable<ComponentStatus['warnings']> {
  const { absent, voters, consensus } = council
  if (absent.length === 0 || voters.length !== consensus.status.quorum) return []
  const remove = council.resolved.mandate ? 'propose exclude' : 'revoke'
  return [
    {
      name: 'decisions',
      message: `decisions stop if one more full node fails: no answer from ${absent.join(', ')}`,
      fix: `start each; for one that is gone for good, mycelium ${remove} NODE`,
    },
  ]
}

export const decidedOf = ({ minutes }: Reconciler): ProposalStatus[] =>
  minutes.decided.map((one) => ({ ...one, state: 'decided' }))

/** Lists the undecided proposals, oldest first. */
export function openProposalsOf({ docket }: ReconcilerDeps, council: Reconciler): ProposalStatus[] {
  const items = [...docket.items].filter(([id]) => !council.isDecided(id))
  if (items.length === 0) return []
  const { outlook } = council
  const { members, quorum } = council.consensus.status
  const open = items.map(([id, { proposal }]): ProposalStatus => {
    const { motion, expiresAt } = proposal.body
    const rejectedBy = council.who('rejected', id)
    const objection = objectionTo(motion, outlook)
    return {
      id,
      what: wordsOf(motion),
      by: proposal.signer,
      state: members.length - rejectedBy.length < quorum ? 'rejected' : 'pending',
      at: expiresAt - PROPOSAL_MS,
      approvedBy: council.who('approved', id),
      rejectedBy,
      ...(objection && { objection }),
    }
  })
  return open.sort((one, other) => one.at - other.at)
}

export function standingOf(council: Reconciler | undefined, node: NodeId): Standing {
  const points = council?.consensus.trustOf(node)
  const known = points === undefined ? {} : { points }
  if (council?.consensus.barredUntil(node) !== undefined) return { ...known, rank: 'barred' }
  return { ...known, rank: (points ?? Infinity) < TRUST_PREFERRED ? 'unproven' : 'trusted' }
}

export async function trustOf(
  council: Reconciler | undefined,
  node: NodeId,
): Promise<CommandResult<'trust'>> {
  const standing = { node, ...standingOf(council, node) }
  if (council === undefined) {
    return { ...standing, message: 'trusted as all are: nothing has been decided yet', events: [] }
  }
  const events = (await council.consensus.explainTrust(node)).map((point) =>
    eventOf(council, point),
  )
  return {
    ...standing,
    message: standingInWords(standing, council.consensus.barredUntil(node)),
    events,
  }
}

function standingInWords({ points, rank }: Standing, barredUntil: number | undefined): string {
  if (points === undefined) return 'it has no points: only members that decide do'
  const trust = `trust ${points} of 1000`
  if (barredUntil !== undefined) {
    const until = barredUntil === Infinity ? 'it is pardoned' : new Date(barredUntil).toISOString()
    return `${trust}; gets no work until ${until}. See mycelium evidence list`
  }
  return rank === 'trusted' ? trust : `${trust}; those with ${TRUST_PREFERRED} are asked first`
}

type TrustEvent = CommandResult<'trust'>['events'][number]

function eventOf({ charter, minutes }: Reconciler, point: TrustPoint): TrustEvent {
  const { cause, trust: points, height, at, certificate } = point
  const event = { height: Number(height), at, cause: CAUSES[cause], points }
  const certified = (
    id: string,
    by: readonly { signer: NodeId }[],
    bytes: Uint8Array,
  ): TrustEvent => ({
    ...event,
    certificate: {
      id,
      signers: by.map(({ signer }) => signer),
      bytes: Buffer.from(bytes).toString('base64'),
    },
  })
  if (cause === 'founder') return certified(minutes.log, charter.pledges, encode(CHARTER, charter))
  if (certificate === undefined) return event
  const id = hashOf(createCrypto(), HEADER, certificate.entry.header)
  return certified(id, certificate.votes, encodeDecisionCertificate(certificate))
}
