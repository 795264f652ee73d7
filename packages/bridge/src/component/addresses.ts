import { isIPv6 } from 'node:net'
import { UsageError } from '@mycelium/component'
import type { BridgeAddress } from '../addresses.ts'

const ADDRESS = /^(?:\[([\da-f:.]+)\]|([a-z\d](?:[a-z\d.-]{0,251}[a-z\d])?)):([1-9]\d{0,4})$/i

/** @throws {UsageError} the text is not `HOST:PORT` or `[IPV6]:PORT` */
export function parseAddress(text: string): BridgeAddress {
  const [, ipv6, name, digits] = ADDRESS.exec(text) ?? []
  const [host, port] = [ipv6 && isIPv6(ipv6) ? ipv6 : name, Number(digits)]
  if (host !== undefined && port <= 65_535) return { host, port }
  throw new UsageError(`an address must be HOST:PORT or [IPV6]:PORT, got ${JSON.stringify(text)}`)
}
