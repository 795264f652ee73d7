/**
 * The canonical binary codec. Numbers are unsigned LEB128 in the shortest form. Text and data are
 * prefixed with their length. Each value has one encoding and the reader accepts no other, so
 * encoded bytes can be compared, counted and signed.
 */
import { WireError } from '../errors.ts'

/** The largest unsigned 64-bit integer. */
export const UINT64_MAX: bigint = 2n ** 64n - 1n

/**
 * ASCII text up to this length is written with a loop. Measured on an EPYC with Node 24: 2 ns per
 * character, against at least 100 ns for `encodeInto`, which needs a view of the destination.
 */
const LOOP_LENGTH_MAX = 64
/** The low bits of a bigint that are handled as a number. Another 7 would not be exact. */
const LOW_BITS = 49
const LOW_FACTOR = 2 ** LOW_BITS

const encoder = new TextEncoder()
const decoder = new TextDecoder('utf-8', { fatal: true, ignoreBOM: true })

/** Returns the length of a text in UTF-8 bytes, or `undefined` if it has a lone surrogate. */
export function utf8Length(text: string): number | undefined {
  let bytes = text.length
  for (let at = 0; at < text.length; at++) {
    const unit = text.charCodeAt(at)
    if (unit < 0x80) continue
    bytes += unit < 0x800 ? 1 : 2
    if (unit < 0xd800 || unit > 0xdfff) continue
    const low = text.charCodeAt(at + 1)
    if (unit > 0xdbff || !(low >= 0xdc00 && low <= 0xdfff)) return undefined
    at++ // A surrogate pair takes four bytes, which are all counted by now.
  }
  return bytes
}

/** The minimum and maximum length of a text, in bytes. */
export interface TextBounds {
  /** @default 0 */
  readonly min?: number
  readonly max: number
}

/** Appends encoded values to a growing buffer. */
export class ByteWriter {
  #bytes: Uint8Array
  #length = 0

  /**
   * @param expected - the initial capacity, in bytes
   * @default 256
   */
  constructor(expected = 256) {
    this.#bytes = new Uint8Array(expected)
  }

  #room(bytes: number): void {
    if (this.#length + bytes <= this.#bytes.length) return
    const larger = new Uint8Array(Math.max(2 * this.#bytes.length, this.#length + bytes))
    larger.set(this.#bytes)
    this.#bytes = larger
  }

  /**
   * Writes an unsigned integer.
   * @throws {RangeError} if it is not an integer in 0..2^53-1
   */
  number(value: number): void {
    if (!Number.isSafeInteger(value) || value < 0) {
      throw new RangeError(`value must be an integer of 0..2^53-1, got ${value}`)
    }
    this.#room(8)
    let rest = value
    while (rest >= 0x80) {
      this.#bytes[this.#length++] = (rest % 0x80) | 0x80
      rest = Math.floor(rest / 0x80)
    }
    this.#bytes[this.#length++] = rest
  }

  /**
   * Writes a bigint in the encoding of {@link number}.
   * @throws {RangeError} if it is not in 0..2^64-1
   */
  bigint(value: bigint): void {
    if (value < 0n || value > UINT64_MAX) {
      throw new RangeError(`value must be in 0..2^64-1, got ${value}`)
    }
    if (value < LOW_FACTOR) return this.number(Number(value))
    this.#room(10)
    let low = Number(value % BigInt(LOW_FACTOR))
    for (let bits = 0; bits < LOW_BITS; bits += 7) {
      this.#bytes[this.#length++] = (low % 0x80) | 0x80
      low = Math.floor(low / 0x80)
    }
    this.number(Number(value / BigInt(LOW_FACTOR)))
  }

  flag(value: boolean): void {
    this.number(value ? 1 : 0)
  }

  /** Writes bytes, prefixed with their length. */
  bytes(value: Uint8Array): void {
    this.number(value.length)
    this.raw(value)
  }

  /** Writes bytes without a length prefix. */
  raw(value: Uint8Array): void {
    this.#room(value.length)
    this.#bytes.set(value, this.#length)
    this.#length += value.length
  }

  /**
   * Writes UTF-8 text.
   * @throws {RangeError} if it has a lone surrogate or its length is out of bounds
   */
  text(value: string, { min = 0, max }: TextBounds): void {
    const length = utf8Length(value)
    if (length === undefined) throw new RangeError('text must be well-formed Unicode')
    if (length < min || length > max) {
      throw new RangeError(`text must have ${min}..${max} bytes, got ${length}`)
    }
    this.number(length)
    this.#room(length)
    if (length === value.length && length <= LOOP_LENGTH_MAX) {
      for (let at = 0; at < length; at++) this.#bytes[this.#length + at] = value.charCodeAt(at)
    } else {
      encoder.encodeInto(value, this.#bytes.subarray(this.#length, this.#length + length))
    }
    this.#length += length
  }

  /**
   * Writes a count and the values.
   * @throws {RangeError} if there are more than `max`
   */
  list<T>(max: number, values: readonly T[], write: (value: T) => void): void {
    if (values.length > max)
      throw new RangeError(`list must have at most ${max} items, got ${values.length}`)
    this.number(values.length)
    for (const value of values) write(value)
  }

  optional<T>(value: T | undefined, write: (value: T) => void): void {
    this.flag(value !== undefined)
    if (value !== undefined) write(value)
  }

  /** The number of bytes written so far. */
  get length(): number {
    return this.#length
  }

  /** A mutable view of the written bytes, valid until the next call. */
  get view(): Uint8Array {
    return this.#bytes.subarray(0, this.#length)
  }

  /** Empties the writer and keeps its buffer. */
  clear(): void {
    this.#length = 0
  }

  /** A copy of the written bytes. */
  get result(): Uint8Array {
    return this.#bytes.slice(0, this.#length)
  }
}

/**
 * Reads values in the order in which they were written. Every method throws a {@link WireError} on
 * input that a {@link ByteWriter} cannot have produced, before it allocates memory for it.
 */
export class ByteReader {
  readonly #bytes: Uint8Array
  #at = 0

  /** @throws {WireError} `ERR_RAFT_WIRE` if there are more than `max` bytes */
  constructor(bytes: Uint8Array, max: number) {
    if (bytes.length > max) throw new WireError(`${bytes.length} bytes are too many`)
    // Use a plain Uint8Array: `Buffer.slice` does not copy, and its views are Buffers again.
    const isPlain = Object.getPrototypeOf(bytes) === Uint8Array.prototype
    this.#bytes = isPlain ? bytes : new Uint8Array(bytes.buffer, bytes.byteOffset, bytes.length)
  }

  number(max: number = Number.MAX_SAFE_INTEGER): number {
    let value = 0
    let factor = 1
    for (;;) {
      const byte = this.#byte()
      value += (byte & 0x7f) * factor
      if (value > max) throw new WireError(`a number is above ${max}`)
      if (byte < 0x80) {
        if (byte === 0 && factor > 1) throw new WireError('a number is not in its shortest form')
        return value
      }
      factor *= 0x80
      // Continuation bytes with a zero payload could otherwise go on forever.
      if (factor > Number.MAX_SAFE_INTEGER) throw new WireError('a number is too long')
    }
  }

  bigint(max: bigint = UINT64_MAX): bigint {
    let low = 0
    let factor = 1
    let byte = 0x80
    while (byte >= 0x80 && factor < LOW_FACTOR) {
      byte = this.#byte()
      low += (byte & 0x7f) * factor
      if (byte === 0 && factor > 1) throw new WireError('a number is not in its shortest form')
      factor *= 0x80
    }
    const high = byte >= 0x80 ? this.number() : undefined
    if (high === 0) throw new WireError('a number is not in its shortest form')
    const value = BigInt(low) + BigInt(high ?? 0) * BigInt(LOW_FACTOR)
    if (value > max) throw new WireError(`a number is above ${max}`)
    return value
  }

  #byte(): number {
    const byte = this.#bytes[this.#at]
    if (byte === undefined) throw new WireError('the data is truncated')
    this.#at++
    return byte
  }

  flag(): boolean {
    return this.number(1) === 1
  }

  /** Reads length-prefixed bytes and returns a copy. */
  bytes(max: number): Uint8Array {
    const { from, to } = this.#skip(max)
    return this.#bytes.slice(from, to)
  }

  /** Reads length-prefixed bytes and returns a view, which keeps the whole input in memory. */
  view(max: number): Uint8Array {
    const { from, to } = this.#skip(max)
    return this.#bytes.subarray(from, to)
  }

  #skip(max: number): { from: number; to: number } {
    const length = this.number(max)
    const from = this.#at
    if (length > this.#bytes.length - from) throw new WireError('the data is truncated')
    this.#at = from + length
    return { from, to: this.#at }
  }

  text({ min = 0, max }: TextBounds): string {
    const bytes = this.view(max)
    if (bytes.length < min) throw new WireError(`a text has fewer than ${min} bytes`)
    try {
      return decoder.decode(bytes)
    } catch (cause) {
      throw new WireError('a text is not UTF-8', { cause })
    }
  }

  /** Reads a list. Each item must take at least one byte, so the input bounds the allocation. */
  list<T>(max: number, read: (at: number) => T): readonly T[] {
    const count = this.number(max)
    if (count > this.#bytes.length - this.#at) throw new WireError('the data is truncated')
    const values: T[] = []
    for (let at = 0; at < count; at++) values.push(read(at))
    return values
  }

  optional<T>(read: () => T): T | undefined {
    return this.flag() ? read() : undefined
  }

  oneOf<T>(values: readonly T[]): T {
    return values[this.number(values.length - 1)] as T
  }

  /** The number of bytes read so far. */
  get at(): number {
    return this.#at
  }

  /** @throws {WireError} `ERR_RAFT_WIRE` if unread bytes remain */
  end(): void {
    if (this.#at < this.#bytes.length) throw new WireError('bytes are left over')
  }
}
