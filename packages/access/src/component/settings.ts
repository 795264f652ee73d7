import { wholeNumber } from '@mycelium/component'
import { DEFAULT_PORTS } from '@mycelium/component/core'

export const ACCESS_SHAPE = {
  /** The HTTPS port of a full node, once the network has a person or a key. 0 picks a free one. */
  accessPort: wholeNumber(0, 65_535).default(DEFAULT_PORTS.accessPort),
}
