import { expect, it } from 'vitest'
import { answerTo, undelivered } from '../../src/core/icmp.ts'
import { Nat } from '../../src/core/nat.ts'
import { TCP, UDP } from '../../src/core/packet.ts'
import { end, packet, read } from '../packets.ts'

const [guest, lan, nas] = [end('10.77.0.2', 800), end('192.0.2.9', 800), end('192.0.2.5', 2_049)]

/** Returns a NAT that has seen no packet yet, as on a gateway that has just taken over. */
function routed(): Nat {
  const nat = new Nat()
  const own = { mac: '52:54:00:00:00:02', address: '10.77.0.2/24' }
  nat.publish([], [{ address: '192.0.2.9', guest: own, server: { ...nas, address: '192.0.2.5' } }])
  return nat
}

it('a connection leaves from the virtual IP with its port, and only through the holder', () => {
  expect(routed().isEmpty).toBe(false)
  expect(routed().fromGuest(packet(guest, nas), () => true)).toEqual([
    { from: lan.address, to: nas.address, frame: packet(lan, nas).frame },
  ])
  expect(routed().fromGuest(packet(guest, nas), () => false)).toEqual([])
})

it("the server's replies and errors about the connection reach the guest", () => {
  const { toGuest } = routed().fromLan(packet(nas, lan))
  expect(read(toGuest)).toMatchObject({ from: nas, to: guest })
  expect(toGuest?.subarray(0, 6)).toEqual(Uint8Array.of(0x52, 0x54, 0, 0, 0, 2))
  const error = routed().fromLan(read(answerTo(packet(lan, nas))))
  expect(undelivered(read(error.toGuest))).toMatchObject({ protocol: TCP, from: guest })
})

it.each([
  ['another port', { ...nas, port: 22 }, TCP],
  ['another server', end('192.0.2.6', nas.port), TCP],
  ['another protocol', nas, UDP],
])('%s has no route in either direction', (_, server, protocol) => {
  expect(routed().fromGuest(packet(guest, server, { protocol }), () => true)).toBeUndefined()
  expect(routed().fromLan(packet(server, lan, { protocol }))).not.toHaveProperty('toGuest')
})

it('another guest cannot use the route, and the server cannot open a connection', () => {
  expect(routed().fromGuest(packet(end('10.77.0.3', 800), nas), () => true)).toBeUndefined()
  expect(routed().fromLan(packet(nas, lan, { flags: 2 }))).not.toHaveProperty('toGuest')
})
