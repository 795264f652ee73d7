import { wholeNumber } from '@mycelium/component'
import { DEFAULT_PORTS } from '@mycelium/component/core'

export const SSH_SHAPE = {
  /**
   * The SSH port of full nodes, on the host of `listen`, and of the network's own address. It is
   * open only while SSH is on, and may not be 80 or 443. With 0, a node picks a free port, and the
   * network's address has 2222. See docs/how-to/ssh.md.
   */
  sshPort: wholeNumber(0, 65_535)
    .refine((port) => port !== 80 && port !== 443, 'must not be 80 or 443, which the page uses')
    .default(DEFAULT_PORTS.sshPort),
}
