import { ipv4Bytes } from '@mycelium/interface/ipv4'
import { describe, expect, it } from 'vitest'
import { arpFrame, parseMac } from '../../src/core/ethernet.ts'
import { VlanSwitch } from '../../src/core/vlan-switch.ts'

const macOf = (vm: string): string => `52:54:00:00:00:0${vm}`
const member = (vm: string, address: string) => ({ vm, mac: macOf(vm), addresses: [address] })
const vlans = new VlanSwitch()
vlans.set([
  { id: 2, members: [member('a', '10.199.2.2'), member('b', '10.199.2.3')] },
  { id: 2, members: [member('c', '10.199.2.2'), member('d', '10.199.2.3')] },
  { id: 3, members: [member('b', '10.199.3.2'), member('e', '10.199.3.3')] },
])

describe.each(['IPv4', 'ARP'])('a tagged %s frame', (kind) => {
  function frameOf({ id = 2, card = 'a', from = '10.199.2.2', to = '10.199.2.3' } = {}) {
    const arp = arpFrame('request', { mac: macOf(card), address: from }, { address: to }).slice(4)
    const ipv4 = [8, 0, ...new Uint8Array(12), ...ipv4Bytes(from), ...ipv4Bytes(to)]
    const body = kind === 'ARP' ? arp.slice(12) : ipv4
    return Uint8Array.of(...arp.slice(0, 12), 0x81, 0, 0, id, ...body)
  }

  it("goes to the member that has its destination, in the sender's own network", () => {
    expect(vlans.receiverOf('a', frameOf())).toBe('b')
    expect(vlans.receiverOf('c', frameOf({ card: 'c' }))).toBe('d')
  })

  it.each([
    ['from a stranger', 'e', { card: 'e' }],
    ["from another member's address", 'a', { from: '10.199.2.3' }],
    ['from another card', 'a', { card: 'b' }],
    ['with the tag of another network', 'a', { id: 3, from: '10.199.3.3', to: '10.199.3.2' }],
    ["to a member's address in another network", 'a', { to: '10.199.3.2' }],
    ['to a VM address', 'a', { to: '10.77.0.2' }],
    ['to its sender', 'a', { to: '10.199.2.2' }],
  ])('is dropped %s', (_, sender, fields) => {
    expect(vlans.receiverOf(sender, frameOf(fields))).toBeUndefined()
  })

  it('is dropped if it is truncated, has a second tag, or names another card in ARP', () => {
    const frame = frameOf()
    const wrong = Array.from(frame.keys(), (length) => frame.subarray(0, length))
    wrong.push(Uint8Array.of(...frame.slice(0, 16), ...frame.slice(12)))
    if (kind === 'ARP') wrong.push(frame.with(31, parseMac(macOf('b'))[5]!))
    expect(wrong.filter((one) => vlans.receiverOf('a', one))).toEqual([])
  })
})
