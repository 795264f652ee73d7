/** A guest's requests to its DHCP and NTP servers. */
import { ipv4Bytes } from '@mycelium/interface/ipv4'
import { parseMac } from '../src/core/ethernet.ts'
import { datagramFrame } from '../src/core/udp-frame.ts'
import type { GuestNetwork } from '../src/index.ts'
import { CLIENT, replyBytes, SERVER } from './dhcp-frames.ts'

export const GUEST: GuestNetwork = {
  ...CLIENT,
  address: '192.0.2.9/23',
  router: SERVER.address,
  isIsolated: false,
}

export function guestFrame(port: number, payload: Uint8Array, target = SERVER.address): Uint8Array {
  const from = { mac: parseMac(GUEST.mac), address: ipv4Bytes('192.0.2.9'), port: port + 1 }
  const to = { mac: parseMac(SERVER.mac), address: ipv4Bytes(target), port }
  return datagramFrame({ from, to, payload }).subarray(4)
}

export function dhcpRequest(
  options: readonly number[],
  { own = '0.0.0.0', flags = 0, mac = GUEST.mac } = {},
): Uint8Array {
  const bytes = replyBytes({ xid: 7, address: '0.0.0.0', mac, options })
  bytes[0] = 1
  bytes.set([flags, 0, ...ipv4Bytes(own)], 10)
  return guestFrame(67, bytes)
}
