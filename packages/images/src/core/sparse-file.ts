/**
 * Decodes a sparse file in GNU tar's format 1.0, which bsdtar writes by default. A map of decimal
 * lines (a count, then each piece's offset and length) is padded to whole blocks and followed by
 * the pieces.
 */
import { Refusal } from './refusal.ts'

/** The maximum size of the map, as in Go's archive/tar and therefore Docker. */
export const SPARSE_MAP_BYTES_MAX = 1_048_576
const BLOCK_BYTES = 512
const DAMAGED = 'it has a sparse file that is damaged'

export interface FilePiece {
  /** The offset in the file. */
  readonly at: number
  readonly bytes: Uint8Array
}

export class SparseFile {
  readonly #fileBytes: number
  readonly #numbers: number[] = []
  #digits = ''
  #mapBytes = 0
  #pieceIndex = 0
  /** The number of bytes received of the current piece. */
  #pieceBytes = 0

  /** @param fileBytes - the file's size, including holes */
  constructor(fileBytes: number) {
    this.#fileBytes = fileBytes
  }

  /** Adds offsets and lengths in pairs, for GNU's older format, whose map is in the headers. */
  addToMap(numbers: readonly number[]): void {
    this.#mapBytes += BLOCK_BYTES
    if (this.#mapBytes > SPARSE_MAP_BYTES_MAX) throw new Refusal(DAMAGED)
    this.#numbers[0] = (this.#numbers[0] ?? 0) + numbers.length / 2
    this.#numbers.push(...numbers)
  }

  /** @throws {Refusal} */
  *push(chunk: Uint8Array): Generator<FilePiece> {
    for (let rest = this.#readMap(chunk); rest.length > 0;) {
      const offset = this.#numbers[1 + 2 * this.#pieceIndex] ?? Infinity
      const length = this.#numbers[2 + 2 * this.#pieceIndex] ?? 0
      if (offset + length > this.#fileBytes) throw new Refusal(DAMAGED)
      const bytes = rest.subarray(0, length - this.#pieceBytes)
      yield { at: offset + this.#pieceBytes, bytes }
      rest = rest.subarray(bytes.length)
      this.#pieceBytes += bytes.length
      if (this.#pieceBytes < length) return
      this.#pieceIndex++
      this.#pieceBytes = 0
    }
  }

  /**
   * Consumes the map.
   * @returns the part of the chunk after it
   */
  #readMap(chunk: Uint8Array): Uint8Array {
    for (const [at, byte] of chunk.entries()) {
      const isWhole = this.#numbers.length > 2 * (this.#numbers[0] ?? 0)
      if (isWhole && this.#mapBytes % BLOCK_BYTES === 0) return chunk.subarray(at)
      if (++this.#mapBytes > SPARSE_MAP_BYTES_MAX) throw new Refusal(DAMAGED)
      if (isWhole) continue
      this.#digits += String.fromCharCode(byte)
      if (!/^\d{1,15}\n?$/.test(this.#digits)) throw new Refusal(DAMAGED)
      if (!this.#digits.endsWith('\n')) continue
      this.#numbers.push(Number(this.#digits))
      this.#digits = ''
    }
    return new Uint8Array()
  }
}
