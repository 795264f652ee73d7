/**
 * The Protocol Buffers wire format: varints and length-delimited values (see its guide "Encoding").
 */
import { malformed } from './errors.ts'

/** The wire type of a varint. */
export const VARINT = 0
const FIXED_64 = 1
/** The wire type of a length-delimited value. */
export const SIZED = 2
const FIXED_32 = 5

/** A 64-bit varint takes at most ten groups of seven bits. */
const VARINT_BYTES_MAX = 10
/** A JavaScript number holds seven 7-bit groups exactly. */
const EXACT_FACTOR = 2 ** 49

/** Writes the wire format into a growing buffer. */
export class Writer {
  #bytes = Buffer.allocUnsafe(256)
  #at: number

  /** @param headBytes - the number of bytes to reserve at the start */
  constructor(headBytes: number) {
    this.#at = headBytes
  }

  get result(): Buffer {
    return this.#bytes.subarray(0, this.#at)
  }

  #room(bytes: number): void {
    if (this.#at + bytes <= this.#bytes.length) return
    const larger = Buffer.allocUnsafe(Math.max(2 * this.#bytes.length, this.#at + bytes + 64))
    larger.set(this.result)
    this.#bytes = larger
  }

  number(value: number): void {
    if (value < 0) return this.bigint(BigInt(value))
    this.#room(VARINT_BYTES_MAX)
    let rest = value
    for (; rest >= 0x80; rest = Math.floor(rest / 0x80)) {
      this.#bytes[this.#at++] = (rest % 0x80) | 0x80
    }
    this.#bytes[this.#at++] = rest
  }

  bigint(value: bigint): void {
    this.#room(VARINT_BYTES_MAX)
    let rest = BigInt.asUintN(64, value)
    for (; rest >= 0x80n; rest >>= 7n) this.#bytes[this.#at++] = Number(rest & 0x7fn) | 0x80
    this.#bytes[this.#at++] = Number(rest)
  }

  bytes(value: Uint8Array): void {
    this.number(value.length)
    this.#room(value.length)
    this.#bytes.set(value, this.#at)
    this.#at += value.length
  }

  text(value: string, encoding: 'utf8' | 'latin1'): void {
    const length = Buffer.byteLength(value, encoding)
    this.number(length)
    this.#room(length)
    this.#at += this.#bytes.write(value, this.#at, length, encoding)
  }

  /** Begins a length-delimited value of unknown length. Pass the result to {@link close}. */
  open(): number {
    this.#room(1)
    return this.#at++
  }

  close(opened: number): void {
    const length = this.#at - opened - 1
    let more = 0
    for (let rest = length >>> 7; rest > 0; rest >>>= 7) more++
    this.#room(more + VARINT_BYTES_MAX)
    if (more > 0) this.#bytes.copyWithin(opened + 1 + more, opened + 1, this.#at)
    this.#at = opened
    this.number(length)
    this.#at += length
  }
}

/** Reads the wire format. Every method throws `INVALID_ARGUMENT` on truncated input. */
export class Reader {
  readonly #bytes: Buffer
  #at = 0
  #end: number

  constructor(bytes: Uint8Array) {
    this.#bytes = Buffer.from(bytes.buffer, bytes.byteOffset, bytes.length)
    this.#end = bytes.length
  }

  get isDone(): boolean {
    return this.#at >= this.#end
  }

  #byte(): number {
    return this.#bytes[this.#take(1)] as number
  }

  #take(bytes: number): number {
    if (bytes < 0 || bytes > this.#end - this.#at) throw malformed('it is truncated')
    this.#at += bytes
    return this.#at - bytes
  }

  /** Reads a signed varint. Values beyond 2^53 are rounded. */
  number(): number {
    const from = this.#at
    let value = 0
    for (let factor = 1; factor < EXACT_FACTOR; factor *= 0x80) {
      const byte = this.#byte()
      value += (byte & 0x7f) * factor
      if (byte < 0x80) return value
    }
    this.#at = from
    return Number(this.bigint())
  }

  /** Reads a signed 64-bit varint. */
  bigint(): bigint {
    let value = 0n
    for (let count = 0; count < VARINT_BYTES_MAX; count++) {
      const byte = this.#byte()
      value |= BigInt(byte & 0x7f) << BigInt(7 * count)
      if (byte < 0x80) return BigInt.asIntN(64, value)
    }
    throw malformed('a number is too long')
  }

  /** Reads length-delimited bytes, as a view of the input. */
  bytes(): Uint8Array {
    const length = this.number()
    return new Uint8Array(this.#bytes.buffer, this.#bytes.byteOffset + this.#take(length), length)
  }

  text(encoding: 'utf8' | 'latin1'): string {
    const from = this.#take(this.number())
    return this.#bytes.toString(encoding, from, this.#at)
  }

  /** Limits reading to the next length-delimited value. Pass the result to {@link leave}. */
  enter(): number {
    const outer = this.#end
    const from = this.#take(this.number())
    this.#end = this.#at
    this.#at = from
    return outer
  }

  leave(outer: number): void {
    this.#end = outer
  }

  skip(wireType: number): void {
    if (wireType === VARINT) this.number()
    else if (wireType === SIZED) this.#take(this.number())
    else if (wireType === FIXED_64) this.#take(8)
    else if (wireType === FIXED_32) this.#take(4)
    else throw malformed(`a field is of type ${wireType}`)
  }
}
