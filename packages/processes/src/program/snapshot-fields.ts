/** The encoding of a snapshot's fields. Each value has exactly one encoding. */
import { concatBytes } from '@mycelium/interface/bytes'
import { MEMORY_BYTES_MAX } from '../constants.ts'

/** The unit in which zeros are left out. */
const BLOCK_BYTES = 4_096
const ZEROS = new Uint8Array(BLOCK_BYTES)

/** Bytes of a snapshot, which are expanded only where they are needed. */
export interface SparseBytes {
  readonly length: number
  /** Makes a buffer of that length equal to them. Zeros are skipped, so they stay unmapped. */
  copyTo(target: Uint8Array): void
}

function blockOf(bytes: Uint8Array, index: number): Uint8Array {
  return bytes.subarray(index * BLOCK_BYTES, (index + 1) * BLOCK_BYTES)
}

/** The comparison is native, because an idle daemon runs without JIT compilers. */
function isZero(block: Uint8Array): boolean {
  const zeros = block.length === BLOCK_BYTES ? ZEROS : ZEROS.subarray(0, block.length)
  return Buffer.compare(block, zeros) === 0
}

/** Collects fields. Large byte strings are copied only by `finish`, and must not change before. */
export class SnapshotWriter {
  readonly #parts: Uint8Array[] = []
  #small: number[] = []

  /** Writes unsigned LEB128 numbers. */
  numbers(...values: readonly (number | bigint | boolean)[]): void {
    for (const value of values) {
      let rest = BigInt(value)
      for (; rest >= 0x80n; rest >>= 7n) this.#small.push(Number(rest & 0x7fn) | 0x80)
      this.#small.push(Number(rest))
    }
    if (this.#small.length >= BLOCK_BYTES) this.#flush()
  }

  /** Writes the length, and for each block either 0, or 1 and its bytes. */
  bytes(bytes: Uint8Array): void {
    this.numbers(bytes.length)
    for (let index = 0; index * BLOCK_BYTES < bytes.length; index++) {
      const block = blockOf(bytes, index)
      if (isZero(block)) this.#small.push(0)
      else if (block.length < BLOCK_BYTES) this.#small.push(1, ...block)
      else {
        this.#small.push(1)
        this.#flush()
        this.#parts.push(block)
      }
    }
  }

  list<T>(items: readonly T[], write: (item: T) => void): void {
    this.numbers(items.length)
    for (const item of items) write(item)
  }

  finish(): Uint8Array<ArrayBuffer> {
    this.#flush()
    return concatBytes(this.#parts)
  }

  #flush(): void {
    this.#parts.push(new Uint8Array(this.#small))
    this.#small = []
  }
}

/** Reads what a {@link SnapshotWriter} has written, and throws if that is damaged. */
export class SnapshotReader {
  readonly #bytes: Uint8Array
  #offset = 0
  /** What may still be expanded. This suffices for the files and for the windows of all streams. */
  #bytesLeft: number = 3 * MEMORY_BYTES_MAX

  constructor(bytes: Uint8Array) {
    this.#bytes = bytes
  }

  bigint(): bigint {
    let value = 0n
    for (let shift = 0n; shift < 64n; shift += 7n) {
      const byte = this.#byte()
      value |= BigInt(byte & 0x7f) << shift
      if (byte < 0x80) return value
    }
    return damaged()
  }

  number(): number {
    return Number(this.bigint())
  }

  boolean(): boolean {
    return this.#byte() !== 0
  }

  sparse(): SparseBytes {
    const length = this.number()
    this.#bytesLeft -= length
    if (this.#bytesLeft < 0) damaged()
    const blocks: (Uint8Array | undefined)[] = []
    for (let left = length; left > 0; left -= BLOCK_BYTES) {
      blocks.push(this.boolean() ? this.#take(Math.min(left, BLOCK_BYTES)) : undefined)
    }
    const copyTo = (target: Uint8Array): void => {
      for (const [index, block] of blocks.entries()) {
        const place = blockOf(target, index)
        if (block !== undefined) place.set(block)
        else if (!isZero(place)) place.fill(0)
      }
    }
    return { length, copyTo }
  }

  bytes(): Uint8Array {
    const sparse = this.sparse()
    const bytes = new Uint8Array(sparse.length)
    sparse.copyTo(bytes)
    return bytes
  }

  list<T>(read: () => T): T[] {
    const items: T[] = []
    for (let left = this.number(); left > 0; left--) items.push(read())
    return items
  }

  finish(): void {
    if (this.#offset !== this.#bytes.length) damaged()
  }

  #byte(): number {
    return this.#bytes[this.#offset++] ?? damaged()
  }

  #take(length: number): Uint8Array {
    const part = this.#bytes.subarray(this.#offset, (this.#offset += length))
    return part.length === length ? part : damaged()
  }
}

function damaged(): never {
  throw new Error('the snapshot is damaged')
}
