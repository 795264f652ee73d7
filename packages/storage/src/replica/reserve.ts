import { randomBytes } from 'node:crypto'
import { appendFile, stat, statfs, truncate } from 'node:fs/promises'
import { join } from 'node:path'
import { diskRefusalOf } from '@mycelium/disk'
import { VolumeFullError } from '@mycelium/interface'
import { PIECE_BYTES } from '../constants.ts'

/** The reserve takes at most this share of a file system. */
const SHARE_MAX = 1 / 16

export const isDiskFull = (error: unknown): boolean =>
  error instanceof VolumeFullError || diskRefusalOf(error)?.kind === 'full'

/**
 * A file that reserves space for the small writes that opening a volume and discarding need. Data
 * writes wait while the space is lent out, because they would use all of it at once.
 */
export class Reserve {
  readonly #folder: string
  readonly #path: string
  readonly #bytesMax: number
  #borrowers = 0
  #loan: PromiseWithResolvers<void> | undefined
  /** The changes to the file, which run one at a time. */
  #changing: Promise<void> = Promise.resolve()
  #filling: Promise<void> | undefined
  #isShort = false

  constructor(folder: string, bytesMax: number) {
    this.#folder = folder
    this.#path = join(folder, 'reserve')
    this.#bytesMax = bytesMax
  }

  /** A data write must wait for this promise, if there is one. It never rejects. */
  beforeWrite(): Promise<void> | undefined {
    return this.#loan?.promise ?? (this.#isShort ? this.fill() : undefined)
  }

  /** Grows the file to its full size, as far as the disk allows. It never rejects. */
  fill(): Promise<void> {
    return (this.#filling ??= this.#change(async () => {
      if (this.#borrowers > 0 || this.#bytesMax === 0) return
      const { blocks, bsize } = await statfs(this.#folder)
      const wantedBytes = Math.min(this.#bytesMax, Math.floor(blocks * bsize * SHARE_MAX))
      const { size } = await stat(this.#path).catch(() => ({ size: 0 }))
      // The bytes are random, because a compressing file system would allocate no space for zeroes.
      for (let at = size; at < wantedBytes; at += PIECE_BYTES) {
        const bytes = randomBytes(Math.min(PIECE_BYTES, wantedBytes - at))
        await appendFile(this.#path, bytes, { mode: 0o600 })
      }
    }).finally(() => (this.#filling = undefined)))
  }

  /** Runs `work`. If the disk is full, it frees the reserve and runs `work` once more. */
  async use<Result>(work: () => Promise<Result>): Promise<Result> {
    try {
      return await work()
    } catch (error) {
      if (this.#bytesMax === 0 || !isDiskFull(error)) throw error
    }
    this.#borrowers++
    this.#loan ??= Promise.withResolvers()
    try {
      await this.#change(() => truncate(this.#path))
      return await work()
    } finally {
      if (--this.#borrowers === 0) await this.fill()
      if (this.#borrowers === 0) {
        this.#loan?.resolve()
        this.#loan = undefined
      }
    }
  }

  /** Errors other than a full disk are left to the operations on replicas, which report them. */
  #change(work: () => Promise<void>): Promise<void> {
    return (this.#changing = this.#changing.then(work).then(
      () => void (this.#isShort = false),
      (error: unknown) => void (this.#isShort = isDiskFull(error)),
    ))
  }
}
