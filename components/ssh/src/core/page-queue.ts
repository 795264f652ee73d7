const PAGE_BYTES = 65_536

/** Holds copies of bytes in pages, so its memory does not depend on the pieces that it gets. */
export class PageQueue {
  readonly #pages: { readonly bytes: Uint8Array; used: number }[] = []

  add(bytes: Uint8Array): void {
    for (let at = 0; at < bytes.length;) {
      let page = this.#pages.at(-1)
      if (page === undefined || page.used === PAGE_BYTES)
        this.#pages.push((page = { bytes: new Uint8Array(PAGE_BYTES), used: 0 }))
      const part = bytes.subarray(at, at + PAGE_BYTES - page.used)
      page.bytes.set(part, page.used)
      page.used += part.length
      at += part.length
    }
  }

  /** Removes and returns the oldest bytes, at most one page. */
  take(): Uint8Array | undefined {
    const page = this.#pages.shift()
    return page?.bytes.slice(0, page.used)
  }
}
