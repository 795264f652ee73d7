import { wholeNumber } from '@mycelium/component'

export const ACCESS_SHAPE = {
  /** The HTTPS port of a full node, once the network has a person or a key. 0 picks a free one. */
  accessPort: wholeNumber(0, 65_535).default(7_750),
}
