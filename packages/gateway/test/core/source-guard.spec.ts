import { ipv4Bytes } from '@mycelium/interface/ipv4'
import { describe, expect, it } from 'vitest'
import { parseMac } from '../../src/core/ethernet.ts'
import { isFromGuest } from '../../src/core/source-guard.ts'
import { arp, GUEST, OTHER, packet } from '../frames.ts'

const guest = { mac: parseMac(GUEST.mac), addresses: ['10.0.0.9', GUEST.address].map(ipv4Bytes) }
const NOBODY = { ...GUEST, address: '0.0.0.0' }

function withType(frame: Uint8Array, type: number): Uint8Array {
  frame.set([type >> 8, type & 0xff], 12)
  return frame
}

describe('a guest may send', () => {
  it.each<[string, Uint8Array]>([
    ['a packet from its address', packet()],
    ['a packet from its other address', packet({ from: { ...GUEST, address: '10.0.0.9' } })],
    ['a packet while it has no address', packet({ from: NOBODY })],
    ['an answer to who has its address', arp(GUEST)],
    ['a question whether an address is free', arp(NOBODY)],
    ['QEMU’s word that it has moved', arp(GUEST, GUEST.mac, 0x8035)],
  ])('%s', (_, frame) => {
    expect(isFromGuest(frame, guest)).toBe(true)
  })
})

describe('a guest may not send', () => {
  it.each<[string, Uint8Array]>([
    ['from another card', packet({ from: { ...GUEST, mac: OTHER.mac } })],
    ['from a foreign address', packet({ from: { ...GUEST, address: OTHER.address } })],
    ['that it has a foreign address', arp({ ...GUEST, address: OTHER.address })],
    ['that another card has its address', arp({ ...GUEST, mac: OTHER.mac }, GUEST.mac)],
    ['that another card has moved', arp(OTHER, GUEST.mac, 0x8035)],
    ['what hides in a VLAN tag', withType(packet(), 0x8100)],
    ['IPv6', withType(packet(), 0x86dd)],
    ['a packet that ends before its sender', packet({ bytes: 33 })],
    ['a question that ends before its sender', arp(GUEST).subarray(0, 41)],
  ])('%s', (_, frame) => {
    expect(isFromGuest(frame, guest)).toBe(false)
  })
})

it.each(['52:54:00:00:00', '52-54-00-00-00-01', '53:54:00:00:00:01', '5:54:00:00:00:01', ''])(
  'the MAC address %j is refused',
  (text) => {
    expect(() => parseMac(text)).toThrow(/^mac must be a unicast address like .*, got/)
  },
)

it.each(['10.0.0', '10.0.0.256', '10.0.0.1/24', '10.0..1', 'fe80::1'])(
  'the address %j is refused',
  (text) => {
    expect(() => ipv4Bytes(text)).toThrow(/^addresses must be like .*, got/)
  },
)
