/** The unsigned address lists of `peers.cbor`, which are also the messages of older releases. */
import { type CborValue, decodeCanonical, encodeCanonical } from '@mycelium/identity'
import type { NodeId } from '@mycelium/interface'
import * as z from 'zod'
import { PEERS_MAX } from './settings.ts'

const ADDRESSES_MAX = 16
const ADDRESS_CHARS_MAX = 256
const BYTES_MAX = 16 * 1_048_576

/** The multiaddrs of one node, at the version of the entry that had them. */
export interface NodeAddresses {
  readonly node: NodeId
  readonly version: number
  readonly addresses: readonly string[]
}

const list = z
  .array(
    z.strictObject({
      node: z
        .string()
        .max(64)
        .transform((text) => text as NodeId),
      version: z.int().min(0),
      addresses: z.array(z.string().max(ADDRESS_CHARS_MAX)).max(ADDRESSES_MAX),
    }),
  )
  .max(PEERS_MAX)

/** Returns the addresses of a signed entry as the lists have them, which is with the node's id. */
export function addressesIn({ node, version, addresses }: NodeAddresses): NodeAddresses {
  const whole = addresses.map((address) => `${address}/p2p/${node}`)
  const fitting = whole.filter(({ length }) => length <= ADDRESS_CHARS_MAX)
  return { node, version, addresses: fitting.slice(0, ADDRESSES_MAX) }
}

/** Joins two lists of addresses, up to the number that one node may have. */
export function joinAddresses(first: readonly string[], second: readonly string[]): string[] {
  return [...new Set([...first, ...second])].slice(0, ADDRESSES_MAX)
}

export function encodeAddresses(all: readonly NodeAddresses[]): Uint8Array {
  return encodeCanonical(all as unknown as CborValue)
}

/** Returns `undefined` if the bytes are malformed. */
export function decodeAddresses(bytes: Uint8Array): readonly NodeAddresses[] | undefined {
  try {
    return list.safeParse(decodeCanonical(bytes, { bytesMax: BYTES_MAX })).data
  } catch {
    return undefined // invalid CBOR is refused like a wrong shape
  }
}
