/**
 * Finds the ends of zstd frames (RFC 8878, 3.1). Node's decoder drops data that follows a frame in
 * the same chunk, and accepts a truncated frame as complete.
 */
import { Refusal } from './refusal.ts'

const MAGIC = 0xfd2f_b528
/** The magic number of a skippable frame, without its four variable low bits. */
const SKIPPABLE_MAGIC = 0x184_d2a5
const BLOCK_OF_ONE_BYTE = 1
const FIELD_BYTES = { magic: 4, skippable: 4, descriptor: 1, block: 3 } as const

export class ZstdFrames {
  #field: keyof typeof FIELD_BYTES = 'magic'
  #value = 0
  #valueBytes = 0
  /** The number of bytes to skip before the next field. */
  #skipBytes = 0
  #checksumBytes = 0;

  /**
   * Yields the whole chunk, split after each frame.
   * @throws {Refusal} if other data follows a frame
   */
  *push(chunk: Uint8Array): Generator<Uint8Array> {
    let start = 0
    for (let at = 0; at < chunk.length;) {
      const skipped = Math.min(this.#skipBytes, chunk.length - at)
      this.#skipBytes -= skipped
      at += skipped
      if (skipped === 0) this.#read(chunk[at++] ?? 0)
      if (!this.#isBetweenFrames && at < chunk.length) continue
      yield chunk.subarray(start, at)
      start = at
    }
  }

  /** @throws {Refusal} if the input ends inside a frame */
  end(): void {
    if (!this.#isBetweenFrames) throw new Refusal('it is truncated')
  }

  get #isBetweenFrames(): boolean {
    return this.#field === 'magic' && this.#valueBytes === 0 && this.#skipBytes === 0
  }

  #read(byte: number): void {
    this.#value += byte * 256 ** this.#valueBytes++
    if (this.#valueBytes < FIELD_BYTES[this.#field]) return
    const [skipBytes, field] = this.#after(this.#value)
    this.#skipBytes = skipBytes
    this.#field = field
    this.#value = this.#valueBytes = 0
  }

  #after(value: number): readonly [skipBytes: number, field: keyof typeof FIELD_BYTES] {
    switch (this.#field) {
      case 'magic':
        if (value === MAGIC) return [0, 'descriptor']
        if (value >>> 4 === SKIPPABLE_MAGIC) return [0, 'skippable']
        throw new Refusal('it is damaged: something else follows what zstd packed')
      case 'skippable':
        return [value, 'magic']
      case 'descriptor': {
        const windowBytes = value & 0x20 ? 0 : 1
        const dictionaryBytes = (1 << (value & 3)) >> 1
        const sizeBytes = value >> 6 === 0 ? 1 - windowBytes : 1 << (value >> 6)
        this.#checksumBytes = value & 4
        return [windowBytes + dictionaryBytes + sizeBytes, 'block']
      }
      case 'block': {
        const bytes = ((value >> 1) & 3) === BLOCK_OF_ONE_BYTE ? 1 : value >> 3
        const isLast = (value & 1) === 1
        return isLast ? [bytes + this.#checksumBytes, 'magic'] : [bytes, 'block']
      }
    }
  }
}
