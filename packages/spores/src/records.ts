/**
 * Signed records in the shared state. The leader verifies a record before proposing it, and so does
 * everyone who acts on it.
 */
import {
  type Crypto,
  type RecordPlace,
  type SignedRecord,
  type Signer,
  signRecord,
  verifyRecord,
} from '@mycelium/identity'
import type { Clock, Mutation, UnixMs } from '@mycelium/interface'
import { createSystemClock } from '@mycelium/interface/system'
import { SporesRecordError } from './errors.ts'

export { type RecordPlace, type SignedRecord, signRecord } from '@mycelium/identity'

/** Why a correctly signed record of another network is refused. */
export const FOREIGN = 'it is of another network'

/**
 * Returns a mutation that writes a record with the current time. A key's times never decrease,
 * whatever its writers' clocks say.
 *
 * @param after - the time of the record that it replaces
 * @throws {RangeError} if the content is too long
 */
export function putRecord(
  { clock = createSystemClock(), signer }: { readonly clock?: Clock; readonly signer: Signer },
  place: RecordPlace,
  content: Uint8Array,
  after: UnixMs = 0,
): Mutation & { readonly type: 'put' } {
  const at = Math.max(Math.floor(clock.unixMs()), after + 1)
  return { type: 'put', key: place.key, value: signRecord(signer, place, { at, content }) }
}

/**
 * Verifies and decodes a record.
 *
 * @throws {SporesRecordError} `ERR_SPORES_RECORD` if it is invalid or signed for another key
 */
export function readRecord(
  crypto: Pick<Crypto, 'verify'>,
  place: RecordPlace,
  bytes: Uint8Array,
): SignedRecord {
  const record = verifyRecord(crypto, place, bytes)
  if (!('refused' in record)) return record
  const { refused, ...options } = record
  throw new SporesRecordError(place.key, refused, options)
}
