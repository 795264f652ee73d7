import { expect, it } from 'vitest'
import { framesIn } from '../src/core/frame-batch.ts'
import { type Packet, UDP } from '../src/core/packet.ts'
import { batchOf, type Segment, withRedirects } from '../src/index.ts'
import { end, packet, read } from './packets.ts'

const guest = end('10.77.0.2', 5_000)
const [seen, local] = [end('198.19.0.9', 80), end('10.77.0.1', 40_000)]

/** Returns a segment that redirects `seen` to `local`, and what becomes of packets through it. */
function gateway() {
  let passed: Packet[] = []
  const note = (frames: Uint8Array): void => void (passed = [...framesIn(frames)].map(read))
  let fromMachine = note
  const inner: Segment = { send: note, receive: (to) => (fromMachine = to), close: () => {} }
  const segment = withRedirects(inner, '10.77.0.1/24')
  segment.receive(note, () => {})
  segment.redirect([{ address: '198.19.0.9', port: 80, localPort: 40_000 }])
  const through = (pass: (frames: Uint8Array) => void) => (packets: readonly Packet[]) => {
    pass(batchOf(packets.map(({ frame }) => frame)))
    return passed
  }
  return { segment, sent: through(segment.send), received: through(fromMachine) }
}

it('leads a guest to the local port, and shows it the address that it has dialed', () => {
  const { sent, received } = gateway()
  const other = packet(guest, end('192.0.2.1', 80))
  expect(sent([other, packet(guest, seen)])).toEqual([other, packet(guest, local)])
  expect(received([packet(local, guest)])).toEqual([packet(seen, guest)])
})

it('leaves other ports, UDP and withdrawn redirects alone', () => {
  const { segment, sent } = gateway()
  const others = [packet(guest, { ...seen, port: 81 }), packet(guest, seen, { protocol: UDP })]
  expect(sent(others)).toEqual(others)
  segment.redirect([])
  expect(sent([packet(guest, seen)])).toEqual([packet(guest, seen)])
})
