import type { ImageLoan } from '@mycelium/volume'
import type { NativeThread } from './thread.ts'

/** The values of `BorrowedImage::Want` in native/src/storage/borrowed_image.h. */
const WANTS = ['read', 'write', 'mark', 'save'] as const
const NONE = new Uint32Array()
/** The most old data of small writes that is saved with one flush: 128 blocks. */
const BATCH_BYTES_MAX = 2 ** 19

/** One want, or several that are granted together. */
type Wants = [number, ...number[]]

interface LoanInit {
  readonly loan: number
  readonly copy: string
  readonly image: ImageLoan
  readonly sizeBytes: number
  /** The marks that are durable already. */
  readonly marks: ReadonlySet<number>
  /** Marks a region durably. */
  readonly mark: (region: number) => Promise<void>
}

/**
 * A replica's image while it is lent to the native thread. Marks, checksum pages and the old blocks
 * of snapshots are still written here.
 */
export class BorrowedImage {
  readonly #thread: NativeThread
  readonly #init: LoanInit
  readonly #granting = new Set<Promise<unknown>>()
  readonly #written = new Map<number, Uint32Array>()
  readonly #marked: number[] = []
  /** All batches use this buffer, because new ones cause frequent full garbage collections. */
  readonly #old = Buffer.allocUnsafe(BATCH_BYTES_MAX)
  #isSaving = false
  #onTold = (): void => this.#grantWanted()

  constructor(thread: NativeThread, init: LoanInit) {
    this.#thread = thread
    this.#init = init
    const make = (name: number): void =>
      thread.loop.addLoan(name, init.image.fd, init.sizeBytes, init.copy)
    thread.add(make, () => this.#onTold(), init.loan)
  }

  /**
   * Ends the loan after pending disk I/O.
   * @returns the regions that were marked meanwhile
   */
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
    for (const wants of groupSaves(this.#thread.loop.takeWants(this.#init.loan)))
      this.#track(this.#grant(wants))
    if (!this.#isSaving) this.#track(this.#saveOld())
  }

  #track(grant: Promise<void>): void {
    const { loop } = this.#thread
    const granting: Promise<unknown> = grant
      // The owner resends the request to the core, which hits the same error and handles it.
      .catch(() => loop.endLoan(this.#init.loan))
      .finally(() => this.#granting.delete(granting))
    this.#granting.add(granting)
  }

  /** Saves the blocks of small writes in batches. Those that are read during one form the next. */
  async #saveOld(): Promise<void> {
    const { loan, image } = this.#init
    this.#isSaving = true
    for (let blocks; (blocks = this.#thread.loop.takeOld(loan, this.#old)).length > 0;) {
      await image.saveOld({ blocks, bytes: this.#old })
      this.#thread.loop.grantSaves(loan, new Uint32Array(blocks))
    }
    this.#isSaving = false
  }

  async #grant(wants: Wants): Promise<void> {
    const { loan, image, marks, mark } = this.#init
    const [index, use] = [Math.floor(wants[0] / WANTS.length), useOf(wants[0])]
    if (use === 'mark' && !marks.has(index)) {
      await mark(index)
      this.#marked.push(index)
    }
    if (use === 'save') await image.saveBlocks(index, wants.length)
    const unsaved = use === 'write' ? Uint32Array.from(await image.unsavedBlocksIn(index)) : NONE
    const sums = use === 'read' || use === 'write' ? await image.pin(index, use) : NONE
    for (const want of wants) this.#thread.loop.grant(loan, want, sums, unsaved)
    if (use === 'write') this.#written.set(index, sums)
  }
}

const useOf = (want: number): (typeof WANTS)[number] => WANTS[want % WANTS.length] ?? 'mark'

/** Groups the wants to save adjacent blocks, so that a large write saves whole chunks. */
function groupSaves(wants: readonly number[]): readonly Wants[] {
  const groups: Wants[] = []
  for (const want of wants) {
    const last = groups.at(-1)
    if (useOf(want) === 'save' && last?.at(-1) === want - WANTS.length) last.push(want)
    else groups.push([want])
  }
  return groups
}
