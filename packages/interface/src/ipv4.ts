/**
 * Parses and formats IPv4 addresses in dotted-decimal notation. As a number, an address is an
 * unsigned 32-bit integer whose highest byte is the first part. This module does no I/O.
 *
 * @packageDocumentation
 */

/**
 * Parses an address such as `10.77.0.2`, and returns `undefined` for any other text. It refuses
 * leading zeros, because some programs read `010` as octal and others as decimal.
 */
export function parseIpv4(text: string): number | undefined {
  const address = parseIpv4Lenient(text)
  return address !== undefined && formatIpv4(address) === text ? address : undefined
}

/** Parses like {@link parseIpv4}, but allows leading zeros and reads such parts as decimal. */
export function parseIpv4Lenient(text: string): number | undefined {
  if (!/^\d{1,3}(?:\.\d{1,3}){3}$/.test(text)) return undefined
  const parts = text.split('.').map(Number)
  return parts.every((part) => part < 256) ? parts.reduce((sum, n) => sum * 256 + n) : undefined
}

/**
 * Returns the four bytes of an address in network order.
 *
 * @throws {RangeError} if {@link parseIpv4Lenient} refuses the text
 */
export function ipv4Bytes(text: string): Uint8Array {
  const address = parseIpv4Lenient(text)
  if (address === undefined) throw new RangeError(`addresses must be like 10.77.0.2, got ${text}`)
  return Uint8Array.from(partsOf(address))
}

/** Formats an address without leading zeros. */
export function formatIpv4(address: number): string {
  return partsOf(address).join('.')
}

/**
 * Returns true for a unicast address: not "this network", loopback, multicast or broadcast (RFC
 * 1122, 3.2.1.3).
 */
export function isUnicast(address: number): boolean {
  const first = address >>> 24
  return first !== 0 && first !== 127 && first < 224
}

function partsOf(address: number): number[] {
  return [24, 16, 8, 0].map((shift) => (address >>> shift) & 0xff)
}
