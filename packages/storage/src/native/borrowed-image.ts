import type { ImageLoan } from '@mycelium/volume'
import type { NativeThread } from './thread.ts'

/** As `Loan::Want` of native/src/storage/loan.h. */
const WANTS = ['read', 'write', 'mark'] as const
const NO_SUMS = new Uint32Array()

interface LoanInit {
  readonly loan: number
  readonly copy: string
  readonly image: ImageLoan
  readonly sizeBytes: number
  /** Durable already. */
  readonly marks: ReadonlySet<number>
  /** Durably. */
  readonly mark: (region: number) => Promise<void>
}

/** The image of a copy while the thread has it. Marks and pages of sums are still written here. */
export class BorrowedImage {
  readonly #thread: NativeThread
  readonly #init: LoanInit
  readonly #granting = new Set<Promise<unknown>>()
  readonly #written = new Map<number, Uint32Array>()
  readonly #marked: number[] = []
  #onTold = (): void => this.#grantWanted()

  constructor(thread: NativeThread, init: LoanInit) {
    this.#thread = thread
    this.#init = init
    const make = (name: number): void =>
      thread.loop.addLoan(name, init.image.fd, init.sizeBytes, init.copy)
    thread.add(make, () => this.#onTold(), init.loan)
  }

  /** Waits for what the disk has begun. @returns the regions that were marked meanwhile */
  async end(): Promise<readonly number[]> {
    const { loop } = this.#thread
    const { loan, image } = this.#init
    await new Promise<void>((resolve) => {
      this.#onTold = () => loop.endLoan(loan) && resolve()
      this.#onTold()
    })
    await Promise.all(this.#granting)
    for (const [page, sums] of this.#written) sums.set(loop.sumsOf(loan, page))
    const hasFlushFailed = loop.hasFlushFailed(loan)
    this.#thread.remove(loan)
    await image.end({ hasFlushFailed })
    return this.#marked
  }

  #grantWanted(): void {
    const { loop } = this.#thread
    for (const want of loop.takeWants(this.#init.loan)) {
      const granting: Promise<unknown> = this.#grant(want)
        // The owner sends it again to the core, which meets the same trouble and deals with it.
        .catch(() => loop.endLoan(this.#init.loan))
        .finally(() => this.#granting.delete(granting))
      this.#granting.add(granting)
    }
  }

  async #grant(want: number): Promise<void> {
    const { loan, image, marks, mark } = this.#init
    const [index, use = 'mark'] = [Math.floor(want / WANTS.length), WANTS[want % WANTS.length]]
    if (use === 'mark' && !marks.has(index)) {
      await mark(index)
      this.#marked.push(index)
    }
    const sums = use === 'mark' ? NO_SUMS : await image.pin(index, use)
    this.#thread.loop.grant(loan, want, sums)
    if (use === 'write') this.#written.set(index, sums)
  }
}
