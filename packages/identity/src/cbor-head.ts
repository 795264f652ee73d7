/** The values of canonical CBOR, and the heads with which their encodings start. */

export type CborMap = { readonly [key: string]: CborValue }
export type CborValue =
  | number
  | string
  | boolean
  | null
  | Uint8Array
  | readonly CborValue[]
  | CborMap

/** The first byte of each major type, and the three simple values (RFC 8949, section 3). */
export const MAJOR = {
  unsigned: 0,
  negative: 0x20,
  bytes: 0x40,
  text: 0x60,
  array: 0x80,
  map: 0xa0,
} as const
export const SIMPLE = { false: 0xf4, true: 0xf5, null: 0xf6 } as const
/** A smaller argument fits in the first byte. From here on, that byte gives the argument's size. */
export const ARGUMENT_FOLLOWS = 24

/** Returns the size of the shortest head for an integer or a length. */
export function headSizeOf(argument: number): number {
  if (argument < ARGUMENT_FOLLOWS) return 1
  if (argument < 2 ** 16) return argument < 2 ** 8 ? 2 : 3
  return argument < 2 ** 32 ? 5 : 9
}
