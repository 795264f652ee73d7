/**
 * Signed records in the shared state. The writer signs the content together with its key and
 * network, so that nobody can forge a record, move it, or replay one from another network. The
 * leader verifies a record before proposing it, and so does everyone who acts on it.
 */
import {
  type Crypto,
  decodeCanonical,
  decodeEnvelope,
  encodeCanonical,
  encodeEnvelope,
  type NetworkId,
  nodeIdOf,
  type Signer,
  signEnvelope,
  verifyEnvelope,
} from '@mycelium/identity'
import type { Clock, Mutation, NodeId, UnixMs } from '@mycelium/interface'
import { createSystemClock } from '@mycelium/interface/system'
import { RECORD_BYTES_MAX } from './constants.ts'
import { SporesRecordError } from './errors.ts'

/** Why a correctly signed record of another network is refused. */
export const FOREIGN = 'it is of another network'

/** A record's content, writer and time. At one key, a newer record replaces an older one. */
export interface SignedRecord {
  readonly writer: NodeId
  readonly at: UnixMs
  readonly content: Uint8Array
}

/** The location that a record is signed for. */
export interface RecordPlace {
  readonly network: NetworkId
  /** The key in the shared state. */
  readonly key: string
}

/**
 * Signs a record.
 *
 * @param at - the writer's time in ms, which must never decrease for one key
 * @returns the value to store at the key
 * @throws {RangeError} if the content is too long
 */
export function signRecord(
  signer: Signer,
  place: RecordPlace,
  { at, content }: Omit<SignedRecord, 'writer'>,
): Uint8Array {
  const body = encodeCanonical({ network: place.network, key: place.key, at, content })
  const bytes = encodeEnvelope(signEnvelope({ kind: 'record', body, signers: [signer] }))
  if (bytes.length > RECORD_BYTES_MAX) {
    throw new RangeError(
      `content must make a record of at most ${RECORD_BYTES_MAX} bytes, got ${bytes.length}`,
    )
  }
  return bytes
}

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
  try {
    const envelope = decodeEnvelope(bytes, RECORD_BYTES_MAX)
    const body = decodeCanonical(envelope.body, { bytesMax: RECORD_BYTES_MAX })
    const [publicKey, ...others] = verifyEnvelope(crypto, 'record', envelope) ?? []
    if (publicKey === undefined || others.length > 0) {
      throw new SporesRecordError(place.key, 'it is not signed by one writer')
    }
    const { network, key, at, content } = body as Readonly<Record<string, unknown>>
    if (network !== place.network) throw new SporesRecordError(place.key, FOREIGN)
    if (key !== place.key) throw new SporesRecordError(place.key, 'it is signed for another key')
    if (!(content instanceof Uint8Array) || typeof at !== 'number' || at < 0) {
      throw new SporesRecordError(place.key, 'it lacks a field')
    }
    return { writer: nodeIdOf(publicKey), at, content }
  } catch (cause) {
    if (cause instanceof SporesRecordError) throw cause
    throw new SporesRecordError(place.key, 'it cannot be read', { cause })
  }
}
