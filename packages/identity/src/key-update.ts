/**
 * A key update carries the current isolation keys to a member that missed their rotation. It also
 * holds the facts that name the keys, and all revocations, so that the receiver never passes a key
 * to a revoked node. It is sealed for one node, and needs no signature: authorities signed the
 * facts, and the facts hold the hashes of the keys.
 */
import { ENVELOPE_BYTES_MAX, FACTS_MAX, KEY_BYTES } from './constants.ts'
import { decodeEnvelope } from './core/envelope.ts'
import { FactNetworkState } from './core/facts-state.ts'
import { decodeFact } from './core/facts.ts'
import { readDocument } from './core/fields.ts'
import type { Crypto, UnixSeconds } from './core/model.ts'
import { DocumentError } from './errors.ts'
import type { MemberRecords } from './network-records.ts'
import { openSealed, sealForNode } from './sealed.ts'
import { areEqual, type CborValue, encodeCanonical } from './wire.ts'

/** The maximum size of a key update: about 2,000 facts. In Base64 it fits a witness's file. */
const UPDATE_BYTES_MAX = 720 * 1_024
/** The most isolation keys that are valid at once. */
const KEYS_MAX = 2

export interface KeyUpdate {
  /** The isolation keys, newest first. */
  readonly isolationKeys: readonly Uint8Array[]
  readonly facts: readonly Uint8Array[]
}

const purposeOf = ({ state }: MemberRecords): string => `key update of ${state.network}`

/** @throws {RangeError} if the network has too many facts */
export function sealKeyUpdate(member: MemberRecords, node: string, now: UnixSeconds): Uint8Array {
  const facts = member.state
    .facts()
    .filter((one) => !decodeFact(decodeEnvelope(one).body).statement.kind.startsWith('token-'))
  const bytes = encodeCanonical({ isolationKeys: member.isolationKeys(now), facts })
  if (bytes.length > UPDATE_BYTES_MAX) {
    throw new RangeError(`a key update has at most ${UPDATE_BYTES_MAX} bytes, got ${bytes.length}`)
  }
  return sealForNode(bytes, { node, purpose: purposeOf(member) })
}

/** @throws {DocumentError} `ERR_IDENTITY_DOCUMENT`: it is damaged, or for another node */
export function openKeyUpdate(
  member: MemberRecords,
  { sealed, seed }: { readonly sealed: Uint8Array; readonly seed: Uint8Array },
): KeyUpdate {
  const bytes = openSealed(sealed, { seed, purpose: purposeOf(member) })
  return readDocument('key update', { bytes, bytesMax: UPDATE_BYTES_MAX }, (fields) => ({
    isolationKeys: bytesIn(fields.list('isolationKeys', { max: KEYS_MAX }), KEY_BYTES),
    facts: bytesIn(fields.list('facts', { max: FACTS_MAX }), ENVELOPE_BYTES_MAX),
  }))
}

/** Returns the keys of an update that are valid once its facts are added. It changes nothing. */
export function validKeysOf(
  { crypto, member }: { readonly crypto: Crypto; readonly member: MemberRecords },
  { isolationKeys, facts }: KeyUpdate,
  now: UnixSeconds,
): readonly Uint8Array[] {
  const known = { genesis: member.genesis, facts: member.state.facts(), areFactsVerified: true }
  const trial = new FactNetworkState({ crypto }, known)
  for (const fact of facts) trial.add(fact, now)
  const hashes = trial.isolationHashes(now)
  return isolationKeys.filter((key) => hashes.some((hash) => areEqual(hash, crypto.sha256(key))))
}

function bytesIn(list: readonly CborValue[], bytesMax: number): readonly Uint8Array[] {
  return list.map((item) => {
    if (item instanceof Uint8Array && item.length <= bytesMax) return item
    throw new DocumentError('key update: an item is not a key or a fact')
  })
}
