/** Reads the fields of a canonical CBOR map, checks their bounds, and rejects unknown fields. */
import { compareBytes } from '@mycelium/interface/bytes'
import { DocumentError } from '../errors.ts'
import { areEqual, decodeCanonical, type CborMap, type CborValue } from '../wire.ts'

export interface Bounds {
  readonly min?: number
  readonly max: number
}

export class Fields {
  readonly #what: string
  readonly #map: CborMap
  readonly #read = new Set<string>()

  /** @param what - the document's name in error messages */
  constructor(what: string, value: CborValue) {
    this.#what = what
    if (typeof value !== 'object' || value === null || isList(value)) throw this.#error('not a map')
    if (value instanceof Uint8Array) throw this.#error('not a map')
    this.#map = value
  }

  has(key: string): boolean {
    return Object.hasOwn(this.#map, key)
  }

  value(key: string): CborValue {
    this.#read.add(key)
    const value = this.has(key) ? this.#map[key] : undefined
    if (value === undefined) throw this.#error(`"${key}" is missing`)
    return value
  }

  /** Reads an integer. The minimum defaults to 0. */
  integer(key: string, { min = 0, max }: Bounds): number {
    const value = this.value(key)
    if (typeof value !== 'number' || value < min || value > max) {
      throw this.#error(`"${key}" is not an integer from ${min} to ${max}`)
    }
    return value
  }

  /** Reads a byte string of an exact length or within bounds. */
  bytes(key: string, length: number | Bounds): Uint8Array {
    return this.#bytes(key, this.value(key), length)
  }

  /** Reads a string. Its length is counted in UTF-16 code units. */
  text(key: string, length: Bounds): string {
    return this.#text(key, this.value(key), length)
  }

  oneOf<const Name extends string>(key: string, names: readonly Name[]): Name {
    const value = this.value(key)
    const name = names.find((one) => one === value)
    if (name === undefined) throw this.#error(`"${key}" is not one of ${names.join(', ')}`)
    return name
  }

  list(key: string, { min = 0, max }: Bounds): readonly CborValue[] {
    const value = this.value(key)
    if (!isList(value)) throw this.#error(`"${key}" is not a list`)
    if (value.length < min || value.length > max) {
      throw this.#error(`"${key}" has ${value.length} items, not ${min} to ${max}`)
    }
    return value
  }

  /** Reads a list of strings in strictly ascending UTF-16 order. */
  texts(key: string, count: Bounds, length: Bounds): readonly string[] {
    const texts = this.list(key, count).map((item) => this.#text(key, item, length))
    if (!isAscending(texts, (one, other) => one < other)) throw this.#unordered(key)
    return texts
  }

  /** Reads a list of byte strings of one length, in strictly ascending order. */
  byteStrings(key: string, count: Bounds, length: number): readonly Uint8Array[] {
    const list = this.list(key, count).map((item) => this.#bytes(key, item, length))
    if (!isAscending(list, (one, other) => compareBytes(one, other) < 0)) throw this.#unordered(key)
    return list
  }

  /** Reads a nested map with `read`, and rejects any field that it does not read. */
  map<T>(key: string, read: (fields: Fields) => T): T {
    return readFields(`${this.#what}, ${key}`, this.value(key), read)
  }

  /** @throws {DocumentError} a field was not read */
  end(): void {
    const unknown = Object.keys(this.#map).find((key) => !this.#read.has(key))
    if (unknown !== undefined) {
      throw this.#error(`unknown field ${JSON.stringify(unknown.slice(0, 32))}`)
    }
  }

  #bytes(key: string, value: CborValue, length: number | Bounds): Uint8Array {
    const { min = 0, max } = typeof length === 'number' ? { min: length, max: length } : length
    if (!(value instanceof Uint8Array) || value.byteLength < min || value.byteLength > max) {
      throw this.#error(`"${key}" is not a byte string of ${min} to ${max} bytes`)
    }
    return value
  }

  #text(key: string, value: CborValue, { min = 0, max }: Bounds): string {
    if (typeof value !== 'string' || value.length < min || value.length > max) {
      throw this.#error(`"${key}" is not a text of ${min} to ${max} characters`)
    }
    return value
  }

  #unordered(key: string): DocumentError {
    return this.#error(`"${key}" is not in ascending order, or has an item twice`)
  }

  #error(why: string): DocumentError {
    return new DocumentError(`${this.#what}: ${why}`)
  }
}

const isList = (value: CborValue): value is readonly CborValue[] => Array.isArray(value)

/** Reads a map with `read`, and rejects any field that it does not read. */
export function readFields<T>(what: string, value: CborValue, read: (fields: Fields) => T): T {
  const fields = new Fields(what, value)
  const result = read(fields)
  fields.end()
  return result
}

/**
 * Decodes canonical CBOR and reads its fields.
 *
 * @throws {DocumentError} `ERR_IDENTITY_DOCUMENT`
 */
export function readDocument<T>(
  what: string,
  { bytes, bytesMax }: { readonly bytes: Uint8Array; readonly bytesMax: number },
  read: (fields: Fields) => T,
): T {
  let value: CborValue
  try {
    value = decodeCanonical(bytes, { bytesMax })
  } catch (cause) {
    if (!(cause instanceof DocumentError)) throw cause
    throw new DocumentError(`${what}: ${cause.message}`, { cause })
  }
  return readFields(what, value, read)
}

function isAscending<T>(list: readonly T[], isBelow: (one: T, other: T) => boolean): boolean {
  return list.every((item, index) => {
    const before = list[index - 1]
    return index === 0 || (before !== undefined && isBelow(before, item))
  })
}

/** Returns a sorted copy without duplicates. */
export function sortedBytes(list: readonly Uint8Array[]): readonly Uint8Array[] {
  return list
    .toSorted(compareBytes)
    .filter((item, index, all) => index === 0 || !areEqual(item, all[index - 1] ?? item))
}
