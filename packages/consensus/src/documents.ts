/** What is made, written, read and checked without a network. */
import { createCrypto, nodeIdOf, type Signer } from '@mycelium/identity'
import type { NodeId, UnixMs } from '@mycelium/interface'
import { ENTRY_BYTES_MAX, GENESIS_DATA_BYTES_MAX, MEMBER_CHANGES_MAX } from './constants.ts'
import {
  DECISION_CERTIFICATE,
  proveDecision,
  type DecisionCertificate,
  type Roster,
} from './core/certificate.ts'
import type { Entry } from './core/entry.ts'
import {
  GENESIS,
  LINEAGE,
  proveLineage,
  type LastState,
  type Lineage,
  type LogGenesis,
} from './core/lineage.ts'
import { SEAT, SEAT_BODY, sortSeats, vacantSeatOf, type Seat } from './core/members.ts'
import { RESULT_CERTIFICATE, type ResultCertificate } from './core/results/certificate.ts'
import { sign } from './core/signed.ts'
import type { VoteStore } from './vote-store.ts'
import { decode, encode } from './wire.ts'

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
