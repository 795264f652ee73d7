import { OrderError } from './errors.ts'
import type { PageSource } from './page-source.ts'
import type { Checkpoint, EpochAttachment, EpochCapture } from './primary-types.ts'

/** What a checkpoint carries besides its pages. */
export interface Captured {
  readonly attachment: EpochAttachment | undefined
  /** The page hashes of the memory, if `hash` was called. */
  readonly hashes: Uint8Array | undefined
}

interface Owner {
  readonly source: PageSource
  seal(captured: Captured): Promise<Checkpoint>
  /** Called once, when the next checkpoint may begin. */
  ended(): void
}

/** A checkpoint being captured. It ends with `seal`, `abandon` or the failure of any step. */
export class EpochSteps implements EpochCapture {
  readonly #owner: Owner
  #hashes: Uint8Array | undefined
  #isOver = false

  constructor(owner: Owner) {
    this.#owner = owner
  }

  precopy(): Promise<number> {
    return this.capture()
  }

  capture(): Promise<number> {
    return this.#run(() => this.#owner.source.capture())
  }

  captureTail(): Promise<number> {
    return this.capture()
  }

  hash(): Promise<void> {
    return this.#run(async () => {
      this.#hashes = await this.#owner.source.hashRegion()
    })
  }

  async seal(attachment?: EpochAttachment): Promise<Checkpoint> {
    try {
      return await this.#run(() => this.#owner.seal({ attachment, hashes: this.#hashes }))
    } finally {
      this.abandon()
    }
  }

  abandon(): void {
    if (this.#isOver) return
    this.#isOver = true
    this.#owner.ended()
  }

  async #run<T>(work: () => Promise<T>): Promise<T> {
    if (this.#isOver) throw new OrderError('this checkpoint is sealed or abandoned')
    try {
      return await work()
    } catch (error) {
      this.abandon()
      throw error
    }
  }
}
