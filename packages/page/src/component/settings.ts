import { wholeNumber } from '@mycelium/component'
import { DEFAULT_PORTS } from '@mycelium/component/core'

export const PAGE_SHAPE = {
  /** The port of the web page on a full node's own addresses. 0 picks a free one. */
  pagePort: wholeNumber(0, 65_535).default(DEFAULT_PORTS.pagePort),
}
