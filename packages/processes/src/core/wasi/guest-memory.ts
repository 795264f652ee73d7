import { fail } from './abi.ts'
import { PATH_BYTES_MAX, VECTORS_MAX } from './limits.ts'

/** Checked access to a program's memory. A range outside it fails the call with `EFAULT`. */
export class GuestMemory {
  readonly #current: () => Uint8Array
  readonly #decoder = new TextDecoder('utf-8', { fatal: true, ignoreBOM: true })

  /** @param current - returns the whole memory, which can grow between calls */
  constructor(current: () => Uint8Array) {
    this.#current = current
  }

  get size(): number {
    return this.#current().length
  }

  bytes(at: number, length: number): Uint8Array {
    return this.#containing(at + length).subarray(at, at + length)
  }

  /** Calls take the views for their results first, so that a bad pointer changes nothing. */
  view(at: number, length: number): DataView {
    const { buffer, byteOffset } = this.#containing(at + length)
    return new DataView(buffer, byteOffset + at, length)
  }

  /** Returns a view of a range that is filled with zeros. */
  cleared(at: number, length: number): DataView {
    this.bytes(at, length).fill(0)
    return this.view(at, length)
  }

  /** Returns the buffers of an array of `iovec`. */
  vectors(at: number, count: number): Uint8Array[] {
    if (count > VECTORS_MAX) fail('inval')
    const list = this.view(at, 8 * count)
    const vectors: Uint8Array[] = []
    for (let offset = 0; offset < list.byteLength; offset += 8) {
      vectors.push(this.bytes(list.getUint32(offset, true), list.getUint32(offset + 4, true)))
    }
    return sizeOf(vectors) < 2 ** 31 ? vectors : fail('inval')
  }

  path(at: number, length: number): string {
    if (length > PATH_BYTES_MAX) fail('nametoolong')
    const bytes = this.bytes(at, length)
    if (bytes.includes(0)) fail('inval')
    try {
      return this.#decoder.decode(bytes)
    } catch (error) {
      // A stack overflow is specific to this machine, so the program must not see it.
      if (error instanceof RangeError) throw error
      return fail('ilseq')
    }
  }

  #containing(end: number): Uint8Array {
    const memory = this.#current()
    return end <= memory.length ? memory : fail('fault')
  }
}

/** Returns the total size of some buffers. */
export function sizeOf(vectors: readonly Uint8Array[]): number {
  return vectors.reduce((sum, vector) => sum + vector.length, 0)
}

/** Fills the buffers in turn, and returns the number of bytes that were copied. */
export function scatter(source: Uint8Array, vectors: readonly Uint8Array[]): number {
  let offset = 0
  for (const vector of vectors) {
    const part = source.subarray(offset, offset + vector.length)
    vector.set(part)
    offset += part.length
  }
  return offset
}
