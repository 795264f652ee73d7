import { MalformedError } from './byte-reader.ts'

/** A few bytes of a WebAssembly binary. */
export type Code = readonly number[]

/** A growable byte buffer, with a limit. */
export class ByteWriter {
  readonly #bytesMax: number
  #buffer = new Uint8Array(0)
  #length = 0

  constructor(bytesMax: number) {
    this.#bytesMax = bytesMax
  }

  get bytes(): Uint8Array {
    return this.#buffer.subarray(0, this.#length)
  }

  /** @throws {MalformedError} if the limit is exceeded */
  add(...parts: readonly ArrayLike<number>[]): this {
    for (const part of parts) {
      const length = this.#length + part.length
      if (length > this.#bytesMax) {
        throw new MalformedError(`its deterministic version exceeds ${this.#bytesMax} bytes`)
      }
      if (length > this.#buffer.length) {
        const { bytes } = this
        this.#buffer = new Uint8Array(2 * length)
        this.#buffer.set(bytes)
      }
      this.#buffer.set(part, this.#length)
      this.#length = length
    }
    return this
  }
}

/** Encodes an unsigned LEB128 number. */
export function leb128(value: number): Code {
  return value < 0x80 ? [value] : [(value % 0x80) | 0x80, ...leb128(Math.floor(value / 0x80))]
}

/** Returns the instruction `i32.const` for a value from 0 to 2^20 - 1. */
export function smallConstant(value: number): Code {
  return [0x41, (value & 0x7f) | 0x80, ((value >> 7) & 0x7f) | 0x80, (value >> 14) & 0x3f]
}
