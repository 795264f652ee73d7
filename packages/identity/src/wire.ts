/**
 * A subset of canonical CBOR (RFC 8949, section 4.2.1): safe integers, byte strings, text, arrays,
 * maps with text keys, booleans and null. There are no floats, tags or indefinite lengths. Each
 * value has exactly one encoding, so a signature or hash identifies a value. This file also encodes
 * bytes as base58btc, base64url and hex.
 */
import { decode, encode, rfc8949EncodeOptions, Tokenizer, Type, type Token } from 'cborg'
import { equals } from 'uint8arrays/equals'
import { fromString } from 'uint8arrays/from-string'
import { toString } from 'uint8arrays/to-string'
import { CBOR_DEPTH_MAX } from './constants.ts'
import { DocumentError } from './errors.ts'

export type CborMap = { readonly [key: string]: CborValue }
export type CborValue =
  | number
  | string
  | boolean
  | null
  | Uint8Array
  | readonly CborValue[]
  | CborMap

/**
 * Returns the canonical encoding of a value.
 *
 * @throws {TypeError} the value is not a {@link CborValue}
 */
export function encodeCanonical(value: CborValue): Uint8Array {
  checkEncodable(value, 0)
  return plain(encode(value, rfc8949EncodeOptions))
}

function checkEncodable(value: CborValue | undefined, depth: number): void {
  const type: string = typeof value
  switch (typeof value) {
    case 'boolean':
      return
    case 'number':
      if (Number.isSafeInteger(value) && !Object.is(value, -0)) return
      throw new TypeError(`value: not an integer (got ${value})`)
    case 'string':
      // A decoder may drop a byte order mark, and half a surrogate pair has no UTF-8.
      if (value.isWellFormed() && !value.startsWith('\ufeff')) return
      throw new TypeError('value: text that UTF-8 cannot carry')
    case 'object':
      if (value === null || value instanceof Uint8Array) return
      if (depth >= CBOR_DEPTH_MAX) throw new TypeError(`value: deeper than ${CBOR_DEPTH_MAX}`)
      if (Array.isArray(value)) {
        for (const item of value as readonly CborValue[]) checkEncodable(item, depth + 1)
        return
      }
      for (const [key, item] of Object.entries(value)) {
        checkEncodable(key, depth + 1)
        checkEncodable(item, depth + 1)
      }
      return
    case 'bigint':
    case 'function':
    case 'symbol':
    case 'undefined':
      throw new TypeError(`value: cannot be encoded (got ${type})`)
  }
}

export interface DecodeLimits {
  /** The maximum input size, checked before decoding. */
  readonly bytesMax: number
  /**
   * The maximum number of items. A one-byte item can take 200 bytes of memory.
   * @default no limit
   */
  readonly itemsMax?: number
}

/**
 * Decodes a value. Byte strings are copied.
 *
 * @throws {DocumentError} `ERR_IDENTITY_DOCUMENT`: the input is not a canonical encoding
 */
export function decodeCanonical(
  input: Uint8Array,
  { bytesMax, itemsMax = Infinity }: DecodeLimits,
): CborValue {
  if (input.byteLength > bytesMax) {
    throw new DocumentError(`${input.byteLength} bytes, ${bytesMax} are allowed`)
  }
  const bytes = plain(input)
  let value: CborValue
  let again: Uint8Array
  try {
    const tokenizer = new BoundedTokenizer(bytes, itemsMax)
    value = decode(bytes, { ...STRICT, tokenizer }) as CborValue
    again = encodeCanonical(value)
  } catch (cause) {
    if (cause instanceof DocumentError) throw cause
    throw new DocumentError(`not canonical CBOR: ${(cause as Error).message}`, { cause })
  }
  // Re-encoding catches what the decoder tolerates: unsorted keys and invalid UTF-8.
  if (!equals(again, bytes)) throw new DocumentError('CBOR that is not canonical')
  return value
}

/** Returns a plain `Uint8Array` view, because `slice` on a `Buffer` does not copy. */
const plain = (bytes: Uint8Array): Uint8Array =>
  bytes.constructor === Uint8Array
    ? bytes
    : new Uint8Array(bytes.buffer, bytes.byteOffset, bytes.byteLength)

const STRICT = {
  strict: true,
  allowIndefinite: false,
  allowUndefined: false,
  allowBigInt: false,
  allowInfinity: false,
  allowNaN: false,
  rejectDuplicateMapKeys: true,
} as const

/** Rejects floats, tags, and excess depth or items before the decoder descends into them. */
class BoundedTokenizer extends Tokenizer {
  /** The number of items still expected in each open array or map, outermost first. */
  readonly #lacking: number[] = []
  #itemsLeft: number

  constructor(bytes: Uint8Array, itemsMax: number) {
    super(bytes, STRICT)
    this.#itemsLeft = itemsMax
  }

  override next(): Token {
    if (this.#itemsLeft-- === 0) throw new DocumentError('CBOR with too many items')
    const token = super.next()
    const { type } = token
    if (Type.equals(type, Type.float) || Type.equals(type, Type.tag)) {
      throw new DocumentError(`CBOR with a ${type.name}`)
    }
    const last = this.#lacking.length - 1
    if (last >= 0) this.#lacking[last] = (this.#lacking[last] ?? 0) - 1
    const isMap = Type.equals(type, Type.map)
    if (isMap || Type.equals(type, Type.array)) {
      this.#lacking.push(token.value * (isMap ? 2 : 1))
      if (this.#lacking.length > CBOR_DEPTH_MAX) {
        throw new DocumentError(`CBOR deeper than ${CBOR_DEPTH_MAX}`)
      }
    }
    while (this.#lacking.at(-1) === 0) this.#lacking.pop()
    return token
  }
}

export type TextBase = 'base58btc' | 'base64url' | 'hex'

/** Encodes bytes as text, without padding or a multibase prefix. */
export function textOf(bytes: Uint8Array, base: TextBase): string {
  return toString(bytes, base)
}

/**
 * Decodes the output of {@link textOf}. Returns `undefined` for any other text.
 *
 * @param charsMax - the maximum length, checked first because base58 takes quadratic time
 */
export function bytesOfText(
  text: string,
  base: TextBase,
  charsMax: number,
): Uint8Array | undefined {
  if (text.length > charsMax) return undefined
  try {
    const bytes = plain(fromString(text, base))
    return textOf(bytes, base) === text ? bytes : undefined
  } catch {
    return undefined
  }
}

/** Compares bytes. It is not constant-time, so use it only for public data. */
export const areEqual: (one: Uint8Array, other: Uint8Array) => boolean = equals
