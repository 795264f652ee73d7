/**
 * The format of a signed record. The writer signs the content together with its key and network, so
 * that nobody can forge a record, move it, or replay one from another network.
 */
import type { NodeId, UnixMs } from '@mycelium/interface'
import { checkFields, checkType } from '@mycelium/interface/arguments'
import { decodeEnvelope, encodeEnvelope, signEnvelope, verifyEnvelope } from './core/envelope.ts'
import { nodeIdOf } from './core/ids.ts'
import type { Crypto, NetworkId, Signer } from './core/model.ts'
import { decodeCanonical, encodeCanonical } from './wire.ts'

/** The size limit of a signed record with its envelope. */
export const SIGNED_RECORD_BYTES_MAX = 65_536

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
 * @param record - its `at` is the writer's time in ms, which must never decrease for one key
 * @returns the value to store at the key
 * @throws {RangeError} if the content is too long
 */
export function signRecord(
  signer: Signer,
  place: RecordPlace,
  record: Omit<SignedRecord, 'writer'>,
): Uint8Array {
  checkType('signer', signer, ['sign'])
  checkType('publicKey', signer.publicKey, 'bytes')
  checkFields('place', place, { network: 'string', key: 'string' })
  checkFields('record', record, { at: 'number', content: 'bytes' })
  const { at, content } = record
  const body = encodeCanonical({ network: place.network, key: place.key, at, content })
  const bytes = encodeEnvelope(signEnvelope({ kind: 'record', body, signers: [signer] }))
  if (bytes.length > SIGNED_RECORD_BYTES_MAX) {
    throw new RangeError(
      `content must make a record of at most ${SIGNED_RECORD_BYTES_MAX} bytes, got ${bytes.length}`,
    )
  }
  return bytes
}

/** Why a value is not a valid record. */
export interface RecordRefusal {
  /** The words that follow "the record is not valid:". */
  readonly refused: string
  /** Set if the value cannot be decoded. */
  readonly cause?: unknown
}

/** Verifies and decodes a record. It never throws. */
export function verifyRecord(
  crypto: Pick<Crypto, 'verify'>,
  place: RecordPlace,
  bytes: Uint8Array,
): SignedRecord | RecordRefusal {
  try {
    const envelope = decodeEnvelope(bytes, SIGNED_RECORD_BYTES_MAX)
    const body = decodeCanonical(envelope.body, { bytesMax: SIGNED_RECORD_BYTES_MAX })
    const [publicKey, ...others] = verifyEnvelope(crypto, 'record', envelope) ?? []
    if (publicKey === undefined || others.length > 0)
      return { refused: 'it is not signed by one writer' }
    const { network, key, at, content } = body as Readonly<Record<string, unknown>>
    if (network !== place.network) return { refused: 'it is of another network' }
    if (key !== place.key) return { refused: 'it is signed for another key' }
    if (!(content instanceof Uint8Array) || typeof at !== 'number' || at < 0)
      return { refused: 'it lacks a field' }
    return { writer: nodeIdOf(publicKey), at, content }
  } catch (cause) {
    return { refused: 'it cannot be read', cause }
  }
}
