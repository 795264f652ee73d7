import { expect, it } from 'vitest'
import { arpFrame } from '../src/core/ethernet.ts'
import { withFixedMac } from '../src/index.ts'
import { MemorySegment } from './gateway-kit.ts'

const GUEST = { mac: '52:54:0a:4d:00:02', address: '10.77.0.2' }
const FIXED = '52:54:0a:4d:00:01'
const fromRouter = (mac: string) => arpFrame('reply', { mac, address: '10.77.0.1' }, GUEST)
/** A frame for `mac`, whose content does not depend on that address. */
function toRouter(mac: string): Uint8Array {
  const frames = arpFrame('request', GUEST, { address: '10.77.0.1' })
  frames.set(Buffer.from(mac.replaceAll(':', ''), 'hex'), 4)
  return frames
}

it('translates between the fixed address and each address that the interface shows', () => {
  const tap = Object.assign(new MemorySegment(), { name: 'absent0' })
  const segment = withFixedMac(tap, FIXED)
  const heard: Uint8Array[] = []
  segment.receive(
    (frames) => heard.push(frames),
    () => {},
  )
  const [sent, forOthers] = [toRouter(FIXED), toRouter('52:54:0a:4d:00:fe')]
  for (const own of ['02:00:00:00:00:01', '02:00:00:00:00:02']) {
    tap.arrive(fromRouter(own).subarray(4))
    expect(heard.splice(0)).toEqual([fromRouter(FIXED)])
    segment.send(sent)
    segment.send(forOthers)
    expect(tap.batches.splice(0)).toEqual([toRouter(own), forOthers])
    expect(segment.readdress(toRouter(own))).toEqual(toRouter(FIXED))
    expect(segment.readdress(forOthers)).toBe(forOthers)
  }
  expect(sent).toEqual(toRouter(FIXED))
})
