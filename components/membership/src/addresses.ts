import { multiaddr } from '@multiformats/multiaddr'
import { UsageError } from '@mycelium/component'

/**
 * Validates one multiaddr.
 * @throws {UsageError} with a message that starts with `where`
 */
export function checkAddress(address: string, where: string): void {
  try {
    multiaddr(address)
  } catch (cause) {
    throw new UsageError(
      `${where}: ${address} is not a multiaddr such as /ip4/192.0.2.1/tcp/7752`,
      {
        cause,
      },
    )
  }
}
