/** What is made, written, read and checked without a network. */
import { createCrypto, nodeIdOf, type Signer } from '@mycelium/identity'
import type { NodeId, UnixMs } from '@mycelium/interface'
import { ENTRY_BYTES_MAX, GENESIS_DATA_BYTES_MAX, MEMBER_CHANGES_MAX } from './constants.ts'
import {
  DECISION_CERTIFICATE,
  proveDecision,
  type DecisionCertificate,
  type Roster,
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
import { hashOf, sign, type Signed } from './core/signed.ts'
import type { VoteStore } from './vote-store.ts'
import { decode, encode, nested, union, type Hash } from './wire.ts'

const GENESIS_BYTES_MAX = 2 * GENESIS_DATA_BYTES_MAX
const LINEAGE_BYTES_MAX = GENESIS_BYTES_MAX + MEMBER_CHANGES_MAX * 8_192

/** What a node hands to the founder of a log, or to whoever proposes it as a member. Public. */
export function createSeat({
  signer,
  votes,
}: {
  readonly signer: Signer
  readonly votes: Pick<VoteStore, 'signer'>
}): Seat {
  const author = { node: nodeIdOf(signer.publicKey), signer }
  return sign(author, SEAT_BODY, { voteKey: votes.signer.publicKey })
}

export interface FoundLogInit {
  /** For people; at most 256 characters. */
  readonly name: string
  /** 1 to 31. One that is named by its id counts, and is silent until its seat is decided. */
  readonly founders: readonly (Seat | NodeId)[]
  /** @default now */
  readonly foundedAt?: UnixMs
  /** `lastState()` of a log that has lost its quorum: trust goes on from there. */
  readonly previous?: LastState
  /** What the program begins with, 1 MiB at most: its state at the end of `previous`. */
  readonly data?: Uint8Array
}

/**
 * The first entry of a new log. One node makes it and hands it to the others.
 *
 * @throws {RangeError} a bound is exceeded, a founder is there twice or has not signed
 */
export function foundLog(init: FoundLogInit): LogGenesis {
  const { name, foundedAt = Date.now(), previous, data = new Uint8Array() } = init
  const founders = sortSeats(
    init.founders.map((it) => (typeof it === 'string' ? vacantSeatOf(it) : it)),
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
 * The members of all heights, from the founders on. Anybody can found a log: compare `log` of the
 * result with the id that you know.
 *
 * @throws {UnprovenError} `ERR_CONSENSUS_UNPROVEN`
 */
export const checkLineage = (lineage: Lineage): Roster => proveLineage(createCrypto(), lineage)

/**
 * The entry that a certificate proves to be decided and in effect.
 *
 * @throws {UnprovenError} `ERR_CONSENSUS_UNPROVEN`
 */
export function checkDecisionCertificate(certificate: DecisionCertificate, roster: Roster): Entry {
  proveDecision(createCrypto(), roster, certificate)
  return certificate.entry.body
}

export const encodeSeat = (seat: Seat): Uint8Array => encode(SEAT, seat)
/** @throws {MalformedError} `ERR_CONSENSUS_MALFORMED` */
export const decodeSeat = (bytes: Uint8Array): Seat => decode(SEAT, bytes, ENTRY_BYTES_MAX)

export const encodeLogGenesis = (genesis: LogGenesis): Uint8Array => encode(GENESIS, genesis)
/** @throws {MalformedError} `ERR_CONSENSUS_MALFORMED` */
export const decodeLogGenesis = (bytes: Uint8Array): LogGenesis =>
  decode(GENESIS, bytes, GENESIS_BYTES_MAX)

export const encodeLineage = (lineage: Lineage): Uint8Array => encode(LINEAGE, lineage)
/** @throws {MalformedError} `ERR_CONSENSUS_MALFORMED` */
export const decodeLineage = (bytes: Uint8Array): Lineage =>
  decode(LINEAGE, bytes, LINEAGE_BYTES_MAX)

export const encodeDecisionCertificate = (certificate: DecisionCertificate): Uint8Array =>
  encode(DECISION_CERTIFICATE, certificate)
/** @throws {MalformedError} `ERR_CONSENSUS_MALFORMED` */
export const decodeDecisionCertificate = (bytes: Uint8Array): DecisionCertificate =>
  decode(DECISION_CERTIFICATE, bytes, 2 * ENTRY_BYTES_MAX)

export const encodeResultCertificate = (certificate: ResultCertificate): Uint8Array =>
  encode(RESULT_CERTIFICATE, certificate)
/** @throws {MalformedError} `ERR_CONSENSUS_MALFORMED` */
export const decodeResultCertificate = (bytes: Uint8Array): ResultCertificate =>
  decode(RESULT_CERTIFICATE, bytes, ENTRY_BYTES_MAX)

/**
 * What a certificate proves. A final one needs the members of its log.
 *
 * @throws {UnprovenError} `ERR_CONSENSUS_UNPROVEN`
 */
export function checkResultCertificate(
  certificate: ResultCertificate,
  roster?: Roster,
): ProvenResult {
  const crypto = createCrypto()
  return proveResult(crypto, certificate, roster && finalityIn(crypto, roster))
}

/**
 * Who is proven faulty. The kinds `votes` and `result` need the members of their log.
 *
 * @throws {UnprovenError} `ERR_CONSENSUS_UNPROVEN`: nobody
 */
export const checkEvidence = (evidence: Evidence, roster?: Roster): NodeId[] =>
  proveEvidence(createCrypto(), evidence, roster)

export const evidenceIdOf = (evidence: Evidence): Hash => hashOf(createCrypto(), EVIDENCE, evidence)

/**
 * Evidence against each member of whom two of these votes exclude each other. If a height ever has
 * two decisions and less than a quorum lies, `votesAt` of the honest members convicts f+1 or more.
 */
export function findEquivocations(votes: Iterable<Signed<Vote>>, roster: Roster): Evidence[] {
  return equivocationsAmong(createCrypto(), roster, votes)
}

/** Evidence with all that an outsider needs to check it. */
export interface Dossier {
  readonly lineage: Lineage
  readonly evidence: Evidence
}

const DOSSIER = union<Dossier & { readonly type: 'dossier/1' }>({
  'dossier/1': { lineage: LINEAGE, evidence: nested(EVIDENCE, ENTRY_BYTES_MAX) },
})

export const encodeDossier = (dossier: Dossier): Uint8Array =>
  encode(DOSSIER, { ...dossier, type: 'dossier/1' })

/** @throws {MalformedError} `ERR_CONSENSUS_MALFORMED` */
export function decodeDossier(bytes: Uint8Array): Dossier {
  const { lineage, evidence } = decode(DOSSIER, bytes, LINEAGE_BYTES_MAX + ENTRY_BYTES_MAX)
  return { lineage, evidence }
}

/**
 * Compare `log` with the id that you know: the kind `result` is only as good as its judges.
 *
 * @throws {UnprovenError} `ERR_CONSENSUS_UNPROVEN`
 */
export function checkDossier({ lineage, evidence }: Dossier): {
  readonly log: Hash
  readonly culprits: readonly NodeId[]
} {
  const roster = checkLineage(lineage)
  return { log: roster.log, culprits: checkEvidence(evidence, roster) }
}
