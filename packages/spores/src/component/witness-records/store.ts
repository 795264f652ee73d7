/** A witness's record in the shared state: JSON, signed by an authority. */
import { createHash } from 'node:crypto'
import { type NodeContext, nodeId } from '@mycelium/component'
import { jsonCodec, openKeyCopy, openRecord } from '@mycelium/component/records'
import { createCrypto, type NetworkId } from '@mycelium/identity'
import type { Mutation, NodeId } from '@mycelium/interface'
import type { PlaceLogin } from '@mycelium/places'
import * as z from 'zod'
import { putRecord } from '../../records/records.ts'
import { WITNESSES_PREFIX } from './constants.ts'
import { WITNESS_LOGIN } from './secret.ts'

/** The schema is loose, so that rewriting a record keeps the fields of later versions. */
const placeRecord = z.looseObject({
  url: z.string(),
  /** For each node that has checked, whether its machine serves the witness. */
  serves: z.record(nodeId, z.boolean()),
  /** The credentials, sealed for each node, in Base64. Absent if the witness needs none. */
  logins: z.record(nodeId, z.string()).optional(),
})
export type PlaceRecord = z.output<typeof placeRecord>

const codec = jsonCodec(placeRecord)

/** A witness's record as the state stores it, with `value` in Base64. */
export interface StoredPlace {
  readonly id: string
  readonly value: string
  /** Set if the record has been deleted from the state. */
  readonly isRemoved?: true
}

/** Derives a witness's id from its URL. */
export function idOf(url: string): string {
  return createHash('sha256').update(url).digest('hex').slice(0, 16)
}

/** Returns the nodes whose machine serves the witness. */
export function serversOf({ serves }: PlaceRecord): NodeId[] {
  return Object.keys(serves).filter((node) => serves[node]) as NodeId[]
}

/**
 * Verifies and decodes a witness's record.
 * @throws if it is invalid or from another network
 */
export function readWitness(network: NetworkId, { id, value }: StoredPlace): PlaceRecord {
  const stored = { key: WITNESSES_PREFIX + id, value: Buffer.from(value, 'base64') }
  return openRecord(codec, { crypto: createCrypto(), network }, stored).value
}

/** Returns the mutation that writes a witness's signed record. */
export function putOf(
  { signer, clock, network }: Pick<NodeContext, 'signer' | 'clock'> & { network: NetworkId },
  record: PlaceRecord,
): Mutation & { readonly type: 'put' } {
  const key = WITNESSES_PREFIX + idOf(record.url)
  return putRecord({ clock, signer }, { network, key }, codec.encode(record))
}

/** Opens this node's sealed credentials, if there are any. */
export function openLogin(
  { url, sealed }: { readonly url: string; readonly sealed?: string | undefined },
  seed: Uint8Array,
): PlaceLogin | undefined {
  if (sealed === undefined) return undefined
  const secret = openKeyCopy(sealed, { seed, purpose: WITNESS_LOGIN.purposeOf({ url }) })
  const [user = '', password = ''] = Buffer.from(secret).toString().split('\n')
  return { user, password }
}
