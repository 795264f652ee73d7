import { wholeNumber } from '@mycelium/component'
import { DEFAULT_PORTS } from '@mycelium/component/core'

export const SSH_SHAPE = {
  /** The SSH port of full nodes and of the network's address. With 0, a node picks a free one. */
  sshPort: wholeNumber(0, 65_535)
    .refine((port) => port !== 80 && port !== 443, 'must not be 80 or 443, which the page uses')
    .default(DEFAULT_PORTS.sshPort),
}
