/** The public endpoint, and the addresses in the devices' subnet. */
import { parseIpv4 } from '@mycelium/interface/ipv4'
import { DEVICES_MAX, LISTEN_PORT } from '../constants.ts'

const LABEL = /^[a-z\d](?:[a-z\d-]{0,61}[a-z\d])?$/
const NAME_CHARS_MAX = 253
const PORT_MAX = 65_535
/** Private networks and the first subnets of Docker take 10.199.0.0/16 and 172.16.0.0/12. */
const PRIVATE_24 = /^(?:10\.(?!199\.)\d+|192\.168)\.\d+\.0\/24$/

/** Returns `HOST:PORT` for `HOST[:PORT]`, or undefined if that has no DNS name or IPv4 address. */
export function parseEndpoint(text: string): string | undefined {
  const [, host = '', digits] = /^(.+?)\.?(?::(\d+))?$/.exec(text.trim().toLowerCase()) ?? []
  const port = Number(digits ?? LISTEN_PORT)
  const isHost = /^[\d.]+$/.test(host)
    ? parseIpv4(host) !== undefined
    : host.length <= NAME_CHARS_MAX && host.split('.').every((label) => LABEL.test(label))
  return isHost && port >= 1 && port <= PORT_MAX ? `${host}:${port}` : undefined
}

export function isDeviceSubnet(text: string): boolean {
  return PRIVATE_24.test(text) && parseIpv4(nameServerIn(text)) !== undefined
}

const hostIn = (subnet: string, index: number): string => subnet.replace(/0\/24$/, `${index}`)

export const nameServerIn = (subnet: string): string => hostIn(subnet, 1)

/**
 * Returns the next free address after the `last` one that was given out. Services may still trust
 * the address of a removed device, so the addresses are used in turn.
 */
export function freeAddressIn(
  subnet: string,
  taken: readonly string[],
  last = '',
): string | undefined {
  const all = Array.from({ length: DEVICES_MAX }, (_, index) => hostIn(subnet, index + 2))
  return [...all.slice(all.indexOf(last) + 1), ...all].find((address) => !taken.includes(address))
}
