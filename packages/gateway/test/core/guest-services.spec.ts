import { expect, it } from 'vitest'
import { readDatagram } from '../../src/core/udp-frame.ts'
import { answerGuest } from '../../src/index.ts'
import { readSent } from '../dhcp-frames.ts'
import { dhcpRequest, GUEST, guestFrame } from '../guest-frames.ts'

const [DISCOVER, REQUEST, INFORM] = [
  [53, 1, 1],
  [53, 1, 3],
  [53, 1, 8],
] as const
const [OWN, ROUTER, ALL] = ['192.0.2.9', '192.0.2.1', '255.255.255.255']
const ISOLATED = { 1: '255.255.254.0', 12: Buffer.from('photos').join('.'), 42: ROUTER, 54: ROUTER }
const SETTINGS = { ...ISOLATED, 3: ROUTER, 6: ROUTER }
const LEASE = { to: OWN, given: OWN, 51: '0.1.81.128' }
const [OFFER, ACK] = ['2', '5'].map((type) => ({ ...SETTINGS, ...LEASE, 53: type }))
const NAK = { to: ALL, given: '0.0.0.0', 53: '6', 54: ROUTER }

function replyTo(request: Uint8Array, guest = GUEST): object {
  const frame = answerGuest(guest, request, 0)!.subarray(4)
  const { to, payload } = readDatagram(frame)!
  const { xid, options } = readSent(frame)
  expect([xid, to.port, payload[0]]).toEqual([7, 68, 2])
  const values = [...options].map(([code, value]) => [code, value.join('.')] as const)
  const given = payload.subarray(16, 20).join('.')
  return { to: to.address.join('.'), given, ...Object.fromEntries(values) }
}

it.each([
  ['a discovery', dhcpRequest([...DISCOVER, 50, 4, 10, 0, 2, 15]), OFFER],
  ['a client identifier', dhcpRequest([...DISCOVER, 61, 2, 255, 3]), { ...OFFER, 61: '255.3' }],
  ['the broadcast flag', dhcpRequest(DISCOVER, { flags: 0x80 }), { ...OFFER, to: ALL }],
  ['a request', dhcpRequest([...REQUEST, 50, 4, 192, 0, 2, 9, 54, 4, 192, 0, 2, 1]), ACK],
  ['a renewal', dhcpRequest(REQUEST, { own: OWN }), ACK],
  ['a request for a former address', dhcpRequest([...REQUEST, 50, 4, 10, 0, 2, 15]), NAK],
  ['a renewal of a former address', dhcpRequest(REQUEST, { own: '10.0.2.15' }), NAK],
  [
    'a request for settings',
    dhcpRequest(INFORM, { own: OWN }),
    { ...SETTINGS, to: OWN, given: '0.0.0.0', 53: '5' },
  ],
])('answers %s', (_, request, reply) => {
  expect(replyTo(request)).toEqual(reply)
})

it('gives an isolated guest no route and no name server', () => {
  const reply = replyTo(dhcpRequest(DISCOVER), { ...GUEST, isIsolated: true })
  expect(reply).toEqual({ ...ISOLATED, ...LEASE, 53: '2' })
})

const ntp = (first: number): Buffer => Buffer.alloc(48).fill(first, 0, 1).fill(0xab, 40)
const longId = [61, 128, ...Buffer.alloc(128)]

it.each([
  ['another card', dhcpRequest(DISCOVER, { mac: '02:00:00:00:00:02' })],
  ['a request to another server', dhcpRequest([...REQUEST, 54, 4, 192, 0, 2, 2])],
  ['a release', dhcpRequest([53, 1, 7])],
  ['an identifier of 256 bytes', dhcpRequest([...DISCOVER, ...longId, ...longId])],
  ['NTP to another server', guestFrame(123, ntp(0x23), '192.0.2.2')],
  ['an NTP reply', guestFrame(123, ntp(0x24))],
  ['another port', guestFrame(53, ntp(0x23))],
])('does not answer %s', (_, frame) => {
  expect(answerGuest(GUEST, frame, 0)).toBeUndefined()
})

it.each([
  ['1972-01-01T00:00:00.500Z', '876ce58080000000'],
  ['2036-02-07T06:28:17.000Z', '0000000100000000'],
])('tells the time %s by NTP, in the version of the client', (date, time) => {
  const frame = answerGuest(GUEST, guestFrame(123, ntp(0xdb)), Date.parse(date))!.subarray(4)
  expect(Buffer.from(readDatagram(frame)!.payload).toString('hex')).toBe(
    `1c0a00f6${'00'.repeat(8)}7f7f0101${time}${'ab'.repeat(8)}${time}${time}`,
  )
})
