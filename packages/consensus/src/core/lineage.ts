/**
 * The genesis of a log, and the chain of changes from its founders to the members at any height.
 */
import type { Crypto } from '@mycelium/identity/core'
import type { UnixMs } from '@mycelium/interface'
import {
  GENESIS_DATA_BYTES_MAX,
  KEY_CHARS_MAX,
  MEMBER_CHANGES_MAX,
  MEMBERS_MAX,
} from '../constants.ts'
import {
  bytes,
  HASH,
  integer,
  list,
  optional,
  struct,
  text,
  type Codec,
  type Hash,
} from '../wire.ts'
import {
  DECISION_CERTIFICATE,
  proveDecision,
  type DecisionCertificate,
  type Roster,
} from './certificate.ts'
import { decodeMemberChange, isVacant, SEAT, SEAT_BODY, seatsAfter, type Seat } from './members.ts'
import { demand, hashOf, isSigned, kind, type Kind } from './signed.ts'
import { STANDING, type Standing } from './trust.ts'

/** The last state of a log, on which a new log can be founded. */
export interface LastState {
  readonly log: Hash
  readonly height: number
  readonly value: Hash
  readonly standings: readonly Standing[]
}

/** The first entry of a log. Its hash is the log's id. */
export interface LogGenesis {
  readonly name: string
  readonly foundedAt: UnixMs
  /** The founders' seats, sorted by node id. */
  readonly founders: readonly Seat[]
  readonly previous: LastState | undefined
  /** The application's initial state. */
  readonly data: Uint8Array
}

export const GENESIS: Kind<LogGenesis> = kind(
  'genesis',
  struct<LogGenesis>({
    name: text(KEY_CHARS_MAX),
    foundedAt: integer(),
    founders: list(SEAT, MEMBERS_MAX, 1),
    previous: optional(
      struct<LastState>({
        log: HASH,
        height: integer(),
        value: HASH,
        standings: list(STANDING, MEMBERS_MAX + MEMBER_CHANGES_MAX),
      }),
    ),
    data: bytes(0, GENESIS_DATA_BYTES_MAX),
  }),
)

/** A log's membership history: all that a third party needs to verify a certificate or evidence. */
export interface Lineage {
  readonly genesis: LogGenesis
  /** Every membership change, in order. */
  readonly changes: readonly DecisionCertificate[]
}

export const LINEAGE: Codec<Lineage> = struct<Lineage>({
  genesis: GENESIS,
  changes: list(DECISION_CERTIFICATE, MEMBER_CHANGES_MAX),
})

/** Returns the roster after a membership change that is known to be decided. */
export function rosterAfter(
  crypto: Crypto,
  { log, epochs }: Roster,
  { entry }: DecisionCertificate,
): Roster {
  const change = entry.body.type === 'change' ? decodeMemberChange(entry.body) : undefined
  demand(change !== undefined, 'a decision of the lineage is no change of members')
  demand(entry.header.epoch === epochs.length - 1, 'the changes of members are out of order')
  const seats = seatsAfter(crypto, epochs.at(-1)?.seats ?? [], change)
  return { log, epochs: [...epochs, { from: entry.header.height + 1, seats }] }
}

/**
 * Verifies a lineage, and returns its roster.
 * @throws {UnprovenError} `ERR_CONSENSUS_UNPROVEN`
 */
export function proveLineage(crypto: Crypto, { genesis, changes }: Lineage): Roster {
  const seats = genesis.founders
  seats.forEach((seat, index) => {
    demand(
      (seats[index - 1]?.signer ?? '') < seat.signer,
      'a founder is there twice or out of order',
    )
    demand(
      isVacant(seat) || isSigned(crypto, SEAT_BODY, seat),
      `${seat.signer} has not signed its seat`,
    )
  })
  let roster: Roster = { log: hashOf(crypto, GENESIS, genesis), epochs: [{ from: 1, seats }] }
  for (const change of changes) {
    proveDecision(crypto, roster, change)
    roster = rosterAfter(crypto, roster, change)
  }
  return roster
}
