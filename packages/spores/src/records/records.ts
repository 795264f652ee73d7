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
import { checkFields, checkType } from '@mycelium/interface/arguments'
import { createSystemClock } from '@mycelium/interface/system'
import { SporesRecordError } from '../errors.ts'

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
  deps: { readonly clock?: Clock; readonly signer: Signer },
  place: RecordPlace,
  content: Uint8Array,
  after: UnixMs = 0,
): Mutation & { readonly type: 'put' } {
  checkFields('deps', deps, { clock: 'object?' })
  checkType('after', after, 'number')
  const { clock = createSystemClock(), signer } = deps
  const at = Math.max(Math.floor(clock.unixMs()), after + 1)
  const value = signRecord(signer, place, { at, content })
  return { type: 'put', key: place.key, value }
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
  checkType('crypto', crypto, ['verify'])
  checkFields('place', place, { network: 'string', key: 'string' })
  const record = verifyRecord(crypto, place, bytes)
  if (!('refused' in record)) return record
  const { refused, ...options } = record
  throw new SporesRecordError(place.key, refused, options)
}
