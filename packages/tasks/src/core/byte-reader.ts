/** The binary is malformed: for example, it is truncated or a number overflows its type. */
export class MalformedError extends Error {
  override get name(): 'MalformedError' {
    return 'MalformedError'
  }
}

const U32_BYTES_MAX = 5
const S64_BYTES_MAX = 10

/** Reads a range of a WebAssembly binary sequentially, never past its end. */
export class ByteReader {
  readonly #bytes: Uint8Array
  #at: number
  readonly #end: number

  constructor(bytes: Uint8Array, start = 0, end: number = bytes.length) {
    this.#bytes = bytes
    this.#at = start
    this.#end = end
  }

  get isAtEnd(): boolean {
    return this.#at === this.#end
  }

  /** The offset of the next byte in the whole binary. */
  get offset(): number {
    return this.#at
  }

  /**
   * Returns the next byte without consuming it.
   * @throws {MalformedError} if none is left
   */
  peek(): number {
    const byte = this.byte()
    this.#at--
    return byte
  }

  /** @throws {MalformedError} none is left */
  byte(): number {
    const byte = this.#at < this.#end ? this.#bytes[this.#at] : undefined
    if (byte === undefined) throw new MalformedError('it is truncated')
    this.#at++
    return byte
  }

  /** @throws {MalformedError} fewer are left */
  skip(length: number): void {
    if (length > this.#end - this.#at) throw new MalformedError('it is truncated')
    this.#at += length
  }

  /** A reader of the next `length` bytes, which this one skips. @throws {MalformedError} too few */
  part(length: number): ByteReader {
    const start = this.#at
    this.skip(length)
    return new ByteReader(this.#bytes, start, this.#at)
  }

  /** An unsigned LEB128 number. @throws {MalformedError} it does not fit 32 bits */
  u32(): number {
    let byte = this.byte()
    if (byte < 0x80) return byte // nearly all of them
    let value = byte & 0x7f
    for (let count = 1; count < U32_BYTES_MAX; count++) {
      byte = this.byte()
      value += (byte & 0x7f) * 2 ** (7 * count)
      if (byte < 0x80) {
        if (value >= 2 ** 32) break
        return value
      }
    }
    throw new MalformedError('a number has more than 32 bits')
  }

  /** Skips a signed LEB128 number of at most 64 bits. @throws {MalformedError} it is longer */
  skipSigned(): void {
    for (let count = 0; count < S64_BYTES_MAX; count++) {
      if (this.byte() < 0x80) return
    }
    throw new MalformedError('a number has more than 64 bits')
  }

  /** @throws {MalformedError} no UTF-8 */
  text(): string {
    const start = this.#at
    const length = this.u32()
    const head = this.#at
    this.skip(length)
    try {
      return new TextDecoder('utf-8', { fatal: true }).decode(this.#bytes.subarray(head, this.#at))
    } catch {
      throw new MalformedError(`the name at byte ${start} is not UTF-8`)
    }
  }
}
