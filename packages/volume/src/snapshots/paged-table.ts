import { TABLE_PAGE_CHUNKS } from '../constants.ts'
import type { StoredFile } from '../stored-file.ts'

const PAGE_WORDS = TABLE_PAGE_CHUNKS
/** The number of pages that are read at once, so that a scan of 1 TiB takes 1,024 reads. */
const LOADED_PAGES = 16
const EMPTY_PAGE = new Uint32Array(PAGE_WORDS)

const bytesOf = ({ buffer, byteOffset, byteLength }: Uint32Array): Uint8Array =>
  new Uint8Array(buffer, byteOffset, byteLength)

/**
 * A sparse file of u32 in the machine's byte order, and its pages in memory. They are loaded on
 * demand and then kept. A page of zeroes takes no memory.
 */
export class PagedTable {
  readonly #file: StoredFile
  readonly #pages = new Map<number, Uint32Array>()

  constructor(file: StoredFile) {
    this.#file = file
  }

  /** Returns a page, which the caller must not change or keep. */
  async page(index: number): Promise<Uint32Array> {
    if (!this.#pages.has(index)) await this.#load(index - (index % LOADED_PAGES))
    return this.#pages.get(index) ?? EMPTY_PAGE
  }

  async #load(first: number): Promise<void> {
    const words = new Uint32Array(LOADED_PAGES * PAGE_WORDS)
    await this.#file.read(bytesOf(words), first * EMPTY_PAGE.byteLength)
    for (let at = 0; at < LOADED_PAGES; at++) {
      // A change that began meanwhile has loaded the page too, and its version is the right one.
      if (this.#pages.has(first + at)) continue
      const page = words.subarray(at * PAGE_WORDS, (at + 1) * PAGE_WORDS)
      const isEmpty = Buffer.compare(bytesOf(page), bytesOf(EMPTY_PAGE)) === 0
      this.#pages.set(first + at, isEmpty ? EMPTY_PAGE : page.slice())
    }
  }

  /** Changes words of a loaded page, in memory only. */
  set(index: number, at: number, words: readonly number[]): void {
    const known = this.#pages.get(index) ?? EMPTY_PAGE
    const page = known === EMPTY_PAGE ? known.slice() : known
    page.set(words, at)
    this.#pages.set(index, page)
  }

  /** Writes a page to the file as it is now, without a flush. */
  async write(index: number): Promise<void> {
    const page = (await this.page(index)).slice()
    await this.#file.write(bytesOf(page), index * page.byteLength)
  }
}
