/** Creates, encodes, decodes and verifies documents, without a network. */
import { createCrypto, nodeIdOf, type Signer } from '@mycelium/identity'
import type { NodeId, UnixMs } from '@mycelium/interface'
import { checkFields, checkReleasedOptions, checkType } from '@mycelium/interface/arguments'
import { ENTRY_BYTES_MAX, GENESIS_DATA_BYTES_MAX, MEMBER_CHANGES_MAX } from './constants.ts'
import {
  DECISION_CERTIFICATE,
  proveDecision,
  type DecisionCertificate,
  type Roster,
  VOTE,
  type Vote,
} from './core/certificate.ts'
import type { Entry } from './core/entry.ts'
import { equivocationsAmong, EVIDENCE, proveEvidence, type Evidence } from './core/evidence.ts'
import { finalityIn } from './core/finality.ts'
import {
  GENESIS,
  LINEAGE,
  proveLineage,
  type LastState,
  type Lineage,
  type LogGenesis,
} from './core/lineage.ts'
import { SEAT, SEAT_BODY, sortSeats, vacantSeatOf, type Seat } from './core/members.ts'
import {
  proveResult,
  RESULT_CERTIFICATE,
  type ProvenResult,
  type ResultCertificate,
} from './core/results/certificate.ts'
import { hashOf, sign, signed, type Signed } from './core/signed.ts'
import { signerOf } from './peer-arguments.ts'
import type { Libp2pKey } from './verifier-types.ts'
import type { VoteStore } from './vote-store.ts'
import { checked, decode, encode, nested, struct, union, type Hash } from './wire.ts'

const GENESIS_BYTES_MAX = 2 * GENESIS_DATA_BYTES_MAX
const LINEAGE_BYTES_MAX = GENESIS_BYTES_MAX + MEMBER_CHANGES_MAX * 8_192

/** Checks the types of a roster, but not of each seat, of which it can have 100,000. */
function checkedRoster(roster: Roster): Roster {
  checkFields('roster', roster, { log: 'string', epochs: 'array' })
  for (const epoch of roster.epochs) checkFields('epoch', epoch, { from: 'number', seats: 'array' })
  return roster
}

/**
 * Creates a node's seat: its signed vote key, which is public. Give it to the log's founder, or to
 * whoever proposes the node as a member.
 */
export function createSeat(deps: {
  readonly signer: Signer | Libp2pKey
  readonly votes: Pick<VoteStore, 'signer'>
}): Seat {
  checkFields('deps', deps, { votes: 'object' })
  const [signer, { votes }] = [signerOf('signer', deps.signer), deps]
  checkType('votes.signer.publicKey', votes.signer?.publicKey, 'bytes')
  const author = { node: nodeIdOf(signer.publicKey), signer }
  return sign(author, SEAT_BODY, { voteKey: votes.signer.publicKey })
}

export interface FoundLogInit {
  /** A display name of at most 256 characters. */
  readonly name: string
  /**
   * The 1 to 31 founders. One given by its id is a member, but cannot vote until its seat is
   * decided.
   */
  readonly founders: readonly (Seat | NodeId)[]
  /**
   * The founding time.
   * @default now
   */
  readonly foundedAt?: UnixMs
  /** The `lastState()` of a log that has lost its quorum. Trust carries over from it. */
  readonly previous?: LastState
  /** The application's initial state, such as its state at the end of `previous`. At most 1 MiB. */
  readonly data?: Uint8Array
}

/**
 * Creates the genesis of a new log. One node creates it and gives it to the others.
 *
 * @throws {RangeError} a limit is exceeded, or a founder is listed twice or has not signed
 */
export function foundLog(init: FoundLogInit): LogGenesis {
  checkReleasedOptions('foundLog', init, {
    name: 'string',
    founders: 'array',
    foundedAt: 'number?',
    previous: 'object?',
    data: 'bytes?',
  })
  const { name, previous } = init
  const [foundedAt, data] = [init.foundedAt ?? Date.now(), init.data ?? new Uint8Array()]
  const founders = sortSeats(
    init.founders.map((it) =>
      typeof it === 'string' ? vacantSeatOf(it) : checked('founder', SEAT, it),
    ),
  )
  try {
    const genesis = decodeLogGenesis(
      encodeLogGenesis({ name, foundedAt, founders, previous, data }),
    )
    checkLineage({ genesis, changes: [] })
    return genesis
  } catch (cause) {
    const got = `${founders.length} founders, ${data.length} bytes of data`
    throw new RangeError(`init: ${(cause as Error).message} (got ${got})`, { cause })
  }
}

/**
 * Verifies a lineage, and returns the members at every height. Anyone can found a log, so compare
 * the result's `log` with the id that you know.
 *
 * @throws {UnprovenError} `ERR_CONSENSUS_UNPROVEN`
 */
export const checkLineage = (lineage: Lineage): Roster =>
  proveLineage(createCrypto(), checked('lineage', LINEAGE, lineage))

/**
 * Returns the entry that a certificate proves to be decided and in effect.
 *
 * @throws {UnprovenError} `ERR_CONSENSUS_UNPROVEN`
 */
export function checkDecisionCertificate(certificate: DecisionCertificate, roster: Roster): Entry {
  proveDecision(
    createCrypto(),
    checkedRoster(roster),
    checked('certificate', DECISION_CERTIFICATE, certificate),
  )
  return certificate.entry.body
}

export const encodeSeat = (seat: Seat): Uint8Array => encode(SEAT, checked('seat', SEAT, seat))
/** @throws {MalformedError} `ERR_CONSENSUS_MALFORMED` */
export const decodeSeat = (bytes: Uint8Array): Seat => decode(SEAT, bytes, ENTRY_BYTES_MAX)

export const encodeLogGenesis = (genesis: LogGenesis): Uint8Array =>
  encode(GENESIS, checked('genesis', GENESIS, genesis))
/** @throws {MalformedError} `ERR_CONSENSUS_MALFORMED` */
export const decodeLogGenesis = (bytes: Uint8Array): LogGenesis =>
  decode(GENESIS, bytes, GENESIS_BYTES_MAX)

export const encodeLineage = (lineage: Lineage): Uint8Array =>
  encode(LINEAGE, checked('lineage', LINEAGE, lineage))
/** @throws {MalformedError} `ERR_CONSENSUS_MALFORMED` */
export const decodeLineage = (bytes: Uint8Array): Lineage =>
  decode(LINEAGE, bytes, LINEAGE_BYTES_MAX)

export const encodeDecisionCertificate = (certificate: DecisionCertificate): Uint8Array =>
  encode(DECISION_CERTIFICATE, checked('certificate', DECISION_CERTIFICATE, certificate))
/** @throws {MalformedError} `ERR_CONSENSUS_MALFORMED` */
export const decodeDecisionCertificate = (bytes: Uint8Array): DecisionCertificate =>
  decode(DECISION_CERTIFICATE, bytes, 2 * ENTRY_BYTES_MAX)

export const encodeResultCertificate = (certificate: ResultCertificate): Uint8Array =>
  encode(RESULT_CERTIFICATE, checked('certificate', RESULT_CERTIFICATE, certificate))
/** @throws {MalformedError} `ERR_CONSENSUS_MALFORMED` */
export const decodeResultCertificate = (bytes: Uint8Array): ResultCertificate =>
  decode(RESULT_CERTIFICATE, bytes, ENTRY_BYTES_MAX)

/**
 * Verifies a result certificate. A final one needs the roster of its log.
 *
 * @throws {UnprovenError} `ERR_CONSENSUS_UNPROVEN`
 */
export function checkResultCertificate(
  certificate: ResultCertificate,
  roster?: Roster,
): ProvenResult {
  const crypto = createCrypto()
  return proveResult(
    crypto,
    checked('certificate', RESULT_CERTIFICATE, certificate),
    roster && finalityIn(crypto, checkedRoster(roster)),
  )
}

/**
 * Returns the nodes that evidence proves faulty. The kinds `votes` and `result` need the roster of
 * their log.
 *
 * @throws {UnprovenError} `ERR_CONSENSUS_UNPROVEN`: it proves nothing
 */
export const checkEvidence = (evidence: Evidence, roster?: Roster): NodeId[] =>
  proveEvidence(
    createCrypto(),
    checked('evidence', EVIDENCE, evidence),
    roster ? checkedRoster(roster) : undefined,
  )

/** Returns the hash that identifies a piece of evidence. */
export const evidenceIdOf = (evidence: Evidence): Hash =>
  hashOf(createCrypto(), EVIDENCE, checked('evidence', EVIDENCE, evidence))

/**
 * Returns evidence against each member that equivocated among these votes. If a height ever has two
 * decisions and less than a quorum is Byzantine, the honest members' `votesAt` proves f+1 or more
 * faulty.
 */
export function findEquivocations(votes: Iterable<Signed<Vote>>, roster: Roster): Evidence[] {
  checkType('votes', votes, 'iterable')
  const all = Array.from(votes, (vote) => checked('vote', signed(VOTE), vote))
  return equivocationsAmong(createCrypto(), checkedRoster(roster), all)
}

/** Evidence bundled with everything that a third party needs to verify it. */
export interface Dossier {
  readonly lineage: Lineage
  readonly evidence: Evidence
}

const DOSSIER_FIELDS = { lineage: LINEAGE, evidence: nested(EVIDENCE, ENTRY_BYTES_MAX) }
const DOSSIER_BODY = struct<Dossier>(DOSSIER_FIELDS)
const DOSSIER = union<Dossier & { readonly type: 'dossier/1' }>({ 'dossier/1': DOSSIER_FIELDS })

export const encodeDossier = (dossier: Dossier): Uint8Array =>
  encode(DOSSIER, { ...checked('dossier', DOSSIER_BODY, dossier), type: 'dossier/1' })

/** @throws {MalformedError} `ERR_CONSENSUS_MALFORMED` */
export function decodeDossier(bytes: Uint8Array): Dossier {
  const { lineage, evidence } = decode(DOSSIER, bytes, LINEAGE_BYTES_MAX + ENTRY_BYTES_MAX)
  return { lineage, evidence }
}

/**
 * Verifies a dossier. Compare `log` with the id that you know, because the kind `result` is only as
 * trustworthy as that log's members.
 *
 * @throws {UnprovenError} `ERR_CONSENSUS_UNPROVEN`
 */
export function checkDossier(dossier: Dossier): {
  readonly log: Hash
  readonly culprits: readonly NodeId[]
} {
  const { lineage, evidence } = checked('dossier', DOSSIER_BODY, dossier)
  const roster = checkLineage(lineage)
  return { log: roster.log, culprits: checkEvidence(evidence, roster) }
}
