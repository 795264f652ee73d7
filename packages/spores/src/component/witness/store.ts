/** A place in the shared state: JSON in a record that an authority has signed. */
import { createHash } from 'node:crypto'
import { type NodeContext, nodeId } from '@mycelium/component'
import { createCrypto, type NetworkId } from '@mycelium/identity'
import type { Mutation, NodeId } from '@mycelium/interface'
import type { PlaceLogin } from '@mycelium/places'
import * as z from 'zod'
import { putRecord } from '../../records.ts'
import { jsonCodec, openRecord } from '../record-store.ts'
import { openKeyCopy, shareKey } from '../shared-key.ts'
import { PLACES_PREFIX } from './constants.ts'

/** Loose: who seals it anew keeps what a later version has added. */
const placeRecord = z.looseObject({
  url: z.string(),
  /** Whether it lies on the machine of a node, for those that have looked. */
  serves: z.record(nodeId, z.boolean()),
  /** The log-in, sealed for each, in base64. Absent: it needs none. */
  logins: z.record(nodeId, z.string()).optional(),
})
export type PlaceRecord = z.output<typeof placeRecord>

const codec = jsonCodec(placeRecord)

/** A record as it stands in the state: `value` in base64. */
export interface StoredPlace {
  readonly id: string
  readonly value: string
  /** It stands there no more. */
  readonly isRemoved?: true
}

export function idOf(url: string): string {
  return createHash('sha256').update(url).digest('hex').slice(0, 16)
}

export function serversOf({ serves }: PlaceRecord): NodeId[] {
  return Object.keys(serves).filter((node) => serves[node]) as NodeId[]
}

/** @throws it is none, or of another network */
export function readPlace(network: NetworkId, { id, value }: StoredPlace): PlaceRecord {
  const stored = { key: PLACES_PREFIX + id, value: Buffer.from(value, 'base64') }
  return openRecord(codec, { crypto: createCrypto(), network }, stored).value
}

export function putOf(
  { signer, clock, network }: Pick<NodeContext, 'signer' | 'clock'> & { network: NetworkId },
  record: PlaceRecord,
): Mutation & { readonly type: 'put' } {
  const key = PLACES_PREFIX + idOf(record.url)
  return putRecord({ clock, signer }, { network, key }, codec.encode(record))
}

/** Bound to the URL: copied into another record, it is not sent to another server. */
export function sealLogin(
  { user, password }: PlaceLogin,
  url: string,
  nodes: readonly NodeId[],
): Record<string, string> {
  const secret = Buffer.from(`${user}\n${password}`)
  return shareKey(secret, { purpose: purposeOf(url), copies: {} }, nodes)
}

export function openLogin(
  { url, sealed }: { readonly url: string; readonly sealed?: string | undefined },
  seed: Uint8Array,
): PlaceLogin | undefined {
  if (sealed === undefined) return undefined
  const secret = openKeyCopy(sealed, { seed, purpose: purposeOf(url) })
  const [user = '', password = ''] = Buffer.from(secret).toString().split('\n')
  return { user, password }
}

function purposeOf(url: string): string {
  return `log-in of the place ${url}`
}
