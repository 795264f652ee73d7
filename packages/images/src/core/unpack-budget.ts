import { Refusal } from './refusal.ts'

/** Limits on decompression. Without them, a few kilobytes of input could fill any disk. */
export interface UnpackLimits {
  /** The maximum total output. */
  readonly bytesMax: number
  /** The maximum ratio of output to input, beyond {@link freeBytes}. */
  readonly ratioMax: number
  /** The output allowed regardless of the ratio. Files of zeros are common and harmless. */
  readonly freeBytes: number
}

/** Programs and text compress 3 to 10 times. Deflate can reach 1:1032, and zstd much more. */
export const UNPACK_RATIO_MAX = 200
export const UNPACK_FREE_BYTES = 67_108_864

/** Counts compressed and decompressed bytes, to stop decompression bombs. */
export class UnpackBudget {
  readonly #limits: UnpackLimits
  #packed = 0
  #unpacked = 0

  constructor(limits: UnpackLimits) {
    this.#limits = limits
  }

  /** Counts compressed input. */
  read(bytes: number): void {
    this.#packed += bytes
  }

  /**
   * Counts decompressed output.
   * @throws {Refusal} if it exceeds a limit
   */
  unpack(bytes: number): void {
    this.#unpacked += bytes
    const { bytesMax, ratioMax, freeBytes } = this.#limits
    if (this.#unpacked > bytesMax) {
      throw new Refusal(`it unpacks to more than ${bytesMax} bytes, which is all the free space`)
    }
    if (this.#unpacked > freeBytes + ratioMax * this.#packed) {
      throw new Refusal(`it unpacks to more than ${ratioMax} times its size`)
    }
  }
}
