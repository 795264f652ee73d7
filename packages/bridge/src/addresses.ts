import { isIP } from 'node:net'
import { checkRange } from '@mycelium/interface'
import { ADDRESSES_MAX } from './constants.ts'
import { isPort } from './wire.ts'

const HOST_NAME = /^[\w.-]{1,253}$/

/** A DNS name or an IP address without brackets, and a TCP port. */
export interface BridgeAddress {
  readonly host: string
  readonly port: number
}

/** Returns an address as `host:port`, with brackets around an IPv6 address. */
export function formatBridgeAddress({ host, port }: BridgeAddress): string {
  return `${isIP(host) === 6 ? `[${host}]` : host}:${port}`
}

/**
 * Checks the addresses at which the listening side is reached.
 *
 * @throws {RangeError} there are none or more than 16
 * @throws {TypeError} one is malformed
 */
export function checkAddresses(addresses: readonly BridgeAddress[]): void {
  checkRange('addresses.length', addresses.length, [1, ADDRESSES_MAX])
  for (const { host, port } of addresses) {
    if ((HOST_NAME.test(host) || isIP(host) === 6) && isPort(port)) continue
    throw new TypeError(`addresses must be hosts and ports, got ${JSON.stringify({ host, port })}`)
  }
}
