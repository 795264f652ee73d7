import * as fc from 'fast-check'
import { expect, test } from 'vitest'
import { CLIENTS_KEPT_MS, ClientWatch } from '../../../src/core/network/client-watch.ts'
import { segmentOf } from '../../segments.ts'

const OWN = { ownPorts: [2_376], ownProtocol: 'mycelium-probe' }
const hello = (protocol: string) => Buffer.from(`\u0016\u0003\u0001 hello ${protocol}`)

function isClient(...frames: readonly Uint8Array[]): boolean {
  const watch = new ClientWatch(OWN)
  for (const frame of frames) watch.received(frame, false, 0)
  return watch.hasClients(0)
}

test.each([
  ['a request', true, [segmentOf({ from: 9, data: 1 })]],
  ['one on a private network', true, [segmentOf({ from: 9, data: 1, vlan: 7 })]],
  ['a datagram', true, [segmentOf({ from: 9, data: 1, protocol: 'udp' })]],
  ['a TLS handshake', true, [segmentOf({ from: 9, data: hello('h2') })]],
  ['a padded segment without data', false, [segmentOf({ from: 9 })]],
  ['a reply of a name server', false, [segmentOf({ from: 53, data: 1, protocol: 'udp' })]],
  ['a request to an own port', false, [segmentOf({ from: 9, to: 2_376, data: 1 })]],
  ['a broadcast', false, [segmentOf({ from: 9, data: 1, protocol: 'udp' }).fill(0xff, 4, 10)]],
  [
    'a probe by TLS, with its later data',
    false,
    [segmentOf({ from: 9, data: hello(OWN.ownProtocol) }), segmentOf({ from: 9, data: 1 })],
  ],
])('%s counts as a client: %s', (_, expected, frames) => {
  expect(isClient(...frames)).toBe(expected)
})

test('a client counts for 30 s, and longer while it acknowledges a download', () => {
  const watch = new ClientWatch({})
  watch.received(segmentOf({ from: 9, data: 1 }), false, 0)
  watch.received(segmentOf({ from: 9 }), false, 1_000)
  expect([CLIENTS_KEPT_MS - 1, CLIENTS_KEPT_MS].map((at) => watch.hasClients(at))).toEqual([
    true,
    false,
  ])
  watch.received(segmentOf({ from: 9 }), true, 2_000)
  expect(watch.hasClients(CLIENTS_KEPT_MS)).toBe(true)
})

test('a truncated or damaged frame is no error', async () => {
  const whole = segmentOf({ from: 9, data: 30 })
  await fc.assert(
    fc.property(fc.nat(whole.length - 4), fc.nat(whole.length), fc.nat(255), (bytes, at, byte) => {
      const frame = Buffer.from(whole.subarray(0, 4 + bytes))
      frame[at] = byte
      frame.writeUInt32BE(bytes)
      expect(() => isClient(frame)).not.toThrow()
    }),
    { numRuns: 2_000 },
  )
})
