/**
 * Records: what a member states in the shared state, signed by it together with the place where it
 * stands, so that nobody can invent one, move one, or show one of another network. Who acts on a
 * record verifies it; the leader does so before it is proposed.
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

/** What a record says, by whom, and when: a newer one of a place replaces an older one. */
export interface SignedRecord {
  readonly writer: NodeId
  readonly at: UnixMs
  readonly content: Uint8Array
}

export interface RecordPlace {
  readonly network: NetworkId
  /** Of the state. */
  readonly key: string
}

/**
 * @param at - by the writer's clock, in ms: never go back within one place
 * @returns what is to stand at the place
 * @throws {RangeError} the content is too long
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
 * What writes a record of now. Times of one place never go back, whatever its writers' clocks say.
 *
 * @param after - the time of the record that it replaces
 * @throws {RangeError} the content is too long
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

/** @throws {SporesRecordError} `ERR_SPORES_RECORD`: it is none, or of another place */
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
    if (network !== place.network) throw new SporesRecordError(place.key, 'of another network')
    if (key !== place.key) throw new SporesRecordError(place.key, 'of another place')
    if (!(content instanceof Uint8Array) || typeof at !== 'number' || at < 0) {
      throw new SporesRecordError(place.key, 'it lacks a field')
    }
    return { writer: nodeIdOf(publicKey), at, content }
  } catch (cause) {
    if (cause instanceof SporesRecordError) throw cause
    throw new SporesRecordError(place.key, 'it cannot be read', { cause })
  }
}
