import assert from 'node:assert/strict'
import { TABLE_PAGE_CHUNKS } from '../constants.ts'
import type { StoredFile } from '../stored-file.ts'

const PAGE_WORDS = TABLE_PAGE_CHUNKS
/** The number of pages that are read at once, so that a scan of 1 TiB takes 1,024 reads. */
const LOADED_PAGES = 16
const EMPTY_PAGE = new Uint32Array(PAGE_WORDS)

const bytesOf = ({ buffer, byteOffset, byteLength }: Uint32Array): Uint8Array =>
  new Uint8Array(buffer, byteOffset, byteLength)

/**
 * A sparse file with an entry for each chunk, and its pages in memory. An entry has some u32 in the
 * machine's byte order. Pages are loaded on demand and then kept. One of zeroes takes no memory.
 */
export class PagedTable {
  readonly #file: StoredFile
  readonly #entryWords: number
  readonly #pages = new Map<number, Uint32Array>()

  constructor(file: StoredFile, entryWords: 1 | 2) {
    this.#file = file
    this.#entryWords = entryWords
  }

  /** Returns the index of the page that has a chunk's entry. */
  indexOf(chunk: number): number {
    return Math.floor((chunk * this.#entryWords) / PAGE_WORDS)
  }

  /** Loads the entries of these chunks, so that their lookups need no promise each. */
  async load(chunks: readonly number[]): Promise<void> {
    for (const chunk of chunks)
      if (!this.#pages.has(this.indexOf(chunk))) await this.page(this.indexOf(chunk))
  }

  /** Returns a word of a loaded entry. */
  wordOf(chunk: number, at = 0): number {
    return this.#loadedPageOf(chunk)[((chunk * this.#entryWords) % PAGE_WORDS) + at] ?? 0
  }

  #loadedPageOf(chunk: number): Uint32Array {
    return this.#pages.get(this.indexOf(chunk)) ?? assert.fail(`chunk ${chunk} is not loaded`)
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

  /** Changes a loaded entry, in memory only. */
  set(chunk: number, words: readonly number[]): void {
    let page = this.#loadedPageOf(chunk)
    if (page === EMPTY_PAGE) this.#pages.set(this.indexOf(chunk), (page = page.slice()))
    page.set(words, (chunk * this.#entryWords) % PAGE_WORDS)
  }

  /** Writes a page to the file as it is now, without a flush. */
  async write(index: number): Promise<void> {
    const page = (await this.page(index)).slice()
    await this.#file.write(bytesOf(page), index * page.byteLength)
  }
}
