import { wholeNumber } from '@mycelium/component'
import { DEFAULT_PORTS } from '@mycelium/component/core'

export const PAGE_SHAPE = {
  /**
   * The HTTPS port of the web page, on the host of `listen`. It is open only on full nodes, and
   * only while the page is on. 0 picks a free port. See docs/how-to/page.md.
   */
  pagePort: wholeNumber(0, 65_535).default(DEFAULT_PORTS.pagePort),
}
