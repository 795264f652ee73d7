/** Describes a log, its proposals and its members' trust for users. */
import type { Finding, Standing } from '@mycelium/component'
import { accessLevelOf, createCrypto } from '@mycelium/identity'
import type { NodeId } from '@mycelium/interface'
import type { TrustPoint } from '../consensus-types.ts'
import { HEADER } from '../core/certificate.ts'
import { faultsMaxOf, quorumOf } from '../core/members.ts'
import { hashOf } from '../core/signed.ts'
import { identityScoreOf, TRUST_PREFERRED, type TrustCause } from '../core/trust.ts'
import { encodeDecisionCertificate } from '../documents.ts'
import { encode } from '../wire.ts'
import { FINDINGS } from './findings.ts'
import { SIGNED_GENESIS } from './signed-genesis.ts'
import type { CommandResult, LogStatus, ProposalStatus } from './commands.ts'
import type { Reconciler, ReconcilerDeps } from './reconciler.ts'
import { objectionTo } from './proposal-checks.ts'
import { PROPOSAL_MS, describeMotion } from './proposal.ts'
import { BFT_MEMBERS_MIN } from './terms.ts'

const CAUSES: Readonly<Record<TrustCause, string>> = {
  founder: 'founded the log',
  admitted: 'became a member',
  agreed: 'gave a final result',
  contradicted: 'gave a wrong result',
  lied: 'committed a Byzantine fault',
  idle: 'gave no final result for a long time',
  pardoned: 'was pardoned',
}

const counted = (count: number, what: string): string => `${count} ${what}${count === 1 ? '' : 's'}`

/** Describes the quorum and the fault tolerance of a log with this many members. */
export function toleranceOf(count: number): string {
  const liars = faultsMaxOf(count)
  const tolerated =
    liars > 0
      ? counted(liars, 'Byzantine node')
      : `crashes only: BFT takes ${BFT_MEMBERS_MIN} full nodes`
  return `${quorumOf(count)} of ${counted(count, 'full node')} must agree; tolerates ${tolerated}`
}

export function statusOf(deps: ReconcilerDeps, reconciler: Reconciler): LogStatus {
  const { log, height, members, quorum, liarsMax, role } = reconciler.consensus.status
  const reached = reconciler.voters.length
  const open = role === 'follower' ? [] : openProposalsOf(deps, reconciler)
  const waiting = open.filter(
    ({ id, state, objection }) =>
      state === 'pending' &&
      !objection &&
      deps.proposalStore.items.get(id)?.isApproved === undefined,
  ).length
  const apart = [...deps.rpc.cards.values()].filter((card) => (card.log ?? log) !== log).length
  const message = [
    toleranceOf(members.length),
    role === 'follower' && 'this node follows',
    role === 'unseated' && 'this node waits for its new vote key to be decided',
    reached < quorum &&
      `${reached === 0 ? 'none' : `only ${reached}`} can vote now ` +
        `(if the others are lost: mycelium decisions refound)`,
    reached >= quorum &&
      reconciler.absent.length > 0 &&
      `${reconciler.absent.length} unreachable, ${reached - quorum} more may fail`,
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
export function warningsOf(reconciler: Reconciler): Finding[] {
  const { absent, voters, consensus } = reconciler
  if (absent.length === 0 || voters.length !== consensus.status.quorum) return []
  const command = reconciler.decidedState.mandate
    ? 'mycelium propose exclude NODE'
    : 'mycelium revoke NODE'
  return [FINDINGS.decisions({ nodes: absent.join(', '), command })]
}

export const decidedOf = ({ progress }: Reconciler): ProposalStatus[] =>
  progress.decided.map((one) => ({ ...one, state: 'decided' }))

/** Lists the undecided proposals, oldest first. */
export function openProposalsOf(
  { proposalStore }: ReconcilerDeps,
  reconciler: Reconciler,
): ProposalStatus[] {
  const items = [...proposalStore.items].filter(([id]) => !reconciler.isDecided(id))
  if (items.length === 0) return []
  const { view } = reconciler
  const { members, quorum } = reconciler.consensus.status
  const open = items.map(([id, { proposal }]): ProposalStatus => {
    const { motion, expiresAt } = proposal.body
    const rejectedBy = reconciler.who('rejected', id)
    const objection = objectionTo(motion, view)
    return {
      id,
      what: describeMotion(motion),
      by: proposal.signer,
      state: members.length - rejectedBy.length < quorum ? 'rejected' : 'pending',
      at: expiresAt - PROPOSAL_MS,
      approvedBy: reconciler.who('approved', id),
      rejectedBy,
      ...(objection && { objection }),
    }
  })
  return open.sort((one, other) => one.at - other.at)
}

export function standingOf(reconciler: Reconciler | undefined, node: NodeId): Standing {
  const points = reconciler?.consensus.trustOf(node)
  const known = points === undefined ? {} : { points }
  if (reconciler?.consensus.barredUntil(node) !== undefined) {
    return { ...known, rank: 'barred', ...(isRefused(reconciler, node) && { isRefused: true }) }
  }
  return { ...known, rank: (points ?? Infinity) < TRUST_PREFERRED ? 'unproven' : 'trusted' }
}

/**
 * Returns true for a member without any access, which only evidence of a Byzantine fault causes
 * (ADR 157). Nobody is refused if the others could then not decide a pardon or an exclusion.
 */
function isRefused({ consensus }: Reconciler, node: NodeId): boolean {
  const { members } = consensus.status
  const proven = members.filter((one) => {
    const trust = consensus.trustOf(one)
    return trust !== undefined && accessLevelOf(identityScoreOf(trust)) === 'none'
  })
  return proven.includes(node) && proven.length <= faultsMaxOf(members.length)
}

export async function trustOf(
  reconciler: Reconciler | undefined,
  node: NodeId,
): Promise<CommandResult<'trust'>> {
  const standing = { node, ...standingOf(reconciler, node) }
  if (reconciler === undefined) {
    return {
      ...standing,
      message: 'trusted like every node: nothing has been decided yet',
      events: [],
    }
  }
  const events = (await reconciler.consensus.explainTrust(node)).map((point) =>
    eventOf(reconciler, point),
  )
  return {
    ...standing,
    message: standingInWords(standing, reconciler.consensus.barredUntil(node)),
    events,
  }
}

function standingInWords(standing: Standing, barredUntil: number | undefined): string {
  const { points, rank } = standing
  if (points === undefined) return 'it has no trust score: only voting members have one'
  const trust = `trust ${points} of 1000`
  if (barredUntil !== undefined) {
    const until = barredUntil === Infinity ? 'it is pardoned' : new Date(barredUntil).toISOString()
    const refused = standing.isRefused ? 'cannot connect again, and ' : ''
    return `${trust}; ${refused}gets no work until ${until}. See mycelium evidence list`
  }
  return rank === 'trusted' ? trust : `${trust}; those with ${TRUST_PREFERRED} are asked first`
}

type TrustEvent = CommandResult<'trust'>['events'][number]

function eventOf({ signedGenesis, progress }: Reconciler, point: TrustPoint): TrustEvent {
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
  if (cause === 'founder')
    return certified(progress.log, signedGenesis.pledges, encode(SIGNED_GENESIS, signedGenesis))
  if (certificate === undefined) return event
  const id = hashOf(createCrypto(), HEADER, certificate.entry.header)
  return certified(id, certificate.votes, encodeDecisionCertificate(certificate))
}
