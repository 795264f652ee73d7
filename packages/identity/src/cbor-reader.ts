/** Reads the canonical CBOR of `wire.ts` in one pass, and rejects every other encoding. */
import { compare } from 'uint8arrays/compare'
import {
  ARGUMENT_FOLLOWS,
  type CborMap,
  type CborValue,
  headSizeOf,
  MAJOR,
  SIMPLE,
} from './cbor-head.ts'
import { CBOR_DEPTH_MAX } from './constants.ts'
import { DocumentError } from './errors.ts'

const MAJOR_MASK = 0xe0
/** Shorter ASCII text is read faster by a loop than by a `TextDecoder`. */
const SHORT_TEXT_BYTES_MAX = 64

function refuse(what: string): never {
  throw new DocumentError(`not canonical CBOR: ${what}`)
}

/**
 * Returns the one value in `bytes`, which must not be a `Buffer`. Byte strings are copied.
 *
 * @throws {DocumentError} `ERR_IDENTITY_DOCUMENT`
 */
export function readCanonical(bytes: Uint8Array, itemsMax: number): CborValue {
  const reader = new CborReader(bytes, itemsMax)
  const value = reader.value(0)
  return reader.isAtEnd ? value : refuse('bytes follow the value')
}

class CborReader {
  readonly #bytes: Uint8Array
  #at = 0
  #itemsLeft: number

  constructor(bytes: Uint8Array, itemsMax: number) {
    this.#bytes = bytes
    this.#itemsLeft = itemsMax
  }

  get isAtEnd(): boolean {
    return this.#at === this.#bytes.length
  }

  /** @param depth - the number of arrays and maps around the value */
  value(depth: number): CborValue {
    if (this.#itemsLeft-- === 0) throw new DocumentError('CBOR with too many items')
    const first = this.#byte()
    switch (first & MAJOR_MASK) {
      case MAJOR.unsigned:
        return this.#argument(first)
      case MAJOR.negative: {
        const value = -1 - this.#argument(first)
        return Number.isSafeInteger(value) ? value : refuse('an integer is too large')
      }
      case MAJOR.bytes:
        return this.#bytes.slice(this.#skip(this.#argument(first)), this.#at)
      case MAJOR.text:
        return this.#text(this.#argument(first))
      case MAJOR.array:
        return this.#array(this.#count(first, depth), depth + 1)
      case MAJOR.map:
        return this.#map(this.#count(first, depth), depth + 1)
      default:
        if (first === SIMPLE.null) return null
        if (first === SIMPLE.true || first === SIMPLE.false) return first === SIMPLE.true
        return refuse('a float, a tag or another simple value')
    }
  }

  #byte(): number {
    return this.#bytes[this.#at++] ?? refuse('it is cut off')
  }

  /** Moves past `length` bytes, and returns the offset of the first. */
  #skip(length: number): number {
    if (length > this.#bytes.length - this.#at) refuse('it is cut off')
    this.#at += length
    return this.#at - length
  }

  /** Reads the number that belongs to an item's first byte. It must have its shortest form. */
  #argument(first: number): number {
    const low = first & ~MAJOR_MASK
    if (low < ARGUMENT_FOLLOWS) return low
    const following = 2 ** (low - ARGUMENT_FOLLOWS)
    if (following > 8) refuse('an indefinite or reserved length')
    let argument = 0
    for (let left = following; left > 0; left--) argument = argument * 0x100 + this.#byte()
    if (!Number.isSafeInteger(argument)) refuse('an integer is too large')
    return headSizeOf(argument) === 1 + following ? argument : refuse('an integer is too long')
  }

  /** Reads the length of an array or a map. */
  #count(first: number, depth: number): number {
    if (depth >= CBOR_DEPTH_MAX) throw new DocumentError(`CBOR deeper than ${CBOR_DEPTH_MAX}`)
    return this.#argument(first)
  }

  #text(length: number): string {
    const start = this.#skip(length)
    if (length <= SHORT_TEXT_BYTES_MAX) {
      const codes: number[] = []
      for (let at = start; at < this.#at && this.#bytes[at]! < 0x80; at++) {
        codes.push(this.#bytes[at]!)
      }
      if (codes.length === length) return String.fromCharCode(...codes)
    }
    let text: string
    try {
      const decoder = new TextDecoder('utf-8', { fatal: true, ignoreBOM: true })
      text = decoder.decode(this.#bytes.subarray(start, this.#at))
    } catch {
      return refuse('text is not UTF-8')
    }
    return text.startsWith('\ufeff') ? refuse('text starts with a byte order mark') : text
  }

  /** The array grows with its items, so a false count allocates nothing. */
  #array(count: number, depth: number): CborValue[] {
    const items: CborValue[] = []
    while (items.length < count) items.push(this.value(depth))
    return items
  }

  #map(count: number, depth: number): CborMap {
    const entries: [string, CborValue][] = []
    let previous: Uint8Array = new Uint8Array()
    while (entries.length < count) {
      const start = this.#at
      const key = this.value(depth)
      if (typeof key !== 'string') refuse('a key is not text')
      const encoded = this.#bytes.subarray(start, this.#at)
      if (compare(previous, encoded) >= 0) refuse('keys are repeated or out of order')
      previous = encoded
      entries.push([key, this.value(depth)])
    }
    // Unlike an assignment, this makes `__proto__` an ordinary field.
    return Object.fromEntries(entries)
  }
}
