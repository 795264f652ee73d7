import { wholeNumber, yesOrNo } from '@mycelium/component'
import { DEFAULT_PORTS } from '@mycelium/component/core'

export const ACCESS_SHAPE = {
  /**
   * The HTTPS port for remote commands, on the host of `listen`. It is open only on full nodes, and
   * only while the network has a person or a key. 0 picks a free port. See docs/how-to/access.md.
   */
  accessPort: wholeNumber(0, 65_535).default(DEFAULT_PORTS.accessPort),
  /**
   * Whether a node without a majority lets people and keys read. It checks them against the
   * passwords and keys that it last knew, which may have been revoked since.
   */
  staleLogins: yesOrNo.default(true),
}
