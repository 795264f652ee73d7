import { expect, it } from 'vitest'
import { arpFrame, askedInArp } from '../src/core/ethernet.ts'
import { withProxyArp } from '../src/index.ts'
import { packet } from './frames.ts'
import { MemorySegment } from './gateway-kit.ts'

const MAC = '52:54:0a:4d:00:09'
const GUEST = { mac: '52:54:0a:4d:00:02', address: '10.77.0.2' }
const ROUTER = '10.77.0.1'
const question = arpFrame('request', GUEST, { address: ROUTER })
const answer = arpFrame('reply', { mac: MAC, address: ROUTER }, GUEST)
const announcement = arpFrame('request', { mac: MAC, address: ROUTER }, { address: ROUTER })

it('answers ARP for failed gateways while they are down, and announces this to guests', () => {
  const segment = new MemorySegment()
  const wrapped = withProxyArp(segment, MAC)
  const heard: Uint8Array[] = []
  wrapped.receive(
    (frames) => heard.push(frames),
    () => {},
  )
  wrapped.send(question)
  expect(segment.batches).toEqual([question])
  wrapped.standInFor([ROUTER])
  wrapped.standInFor([ROUTER])
  expect(heard.splice(0)).toEqual([announcement])
  const other = arpFrame('request', GUEST, { address: '10.77.0.3' })
  wrapped.send(Uint8Array.from([...question, ...other]))
  expect(heard.splice(0)).toEqual([answer])
  wrapped.standInFor([])
  wrapped.send(question)
  expect(heard).toEqual([])
  expect(segment.batches).toEqual([question, other, question])
})

it('parses an ARP request, and does not mistake other frames for one', () => {
  expect(askedInArp(question.subarray(4))).toEqual({ by: GUEST, address: ROUTER })
  expect(askedInArp(answer.subarray(4))).toBeUndefined()
  expect(askedInArp(packet())).toBeUndefined()
  for (let length = 0; length < question.length - 4; length++) {
    expect(askedInArp(question.subarray(4, 4 + length))).toBeUndefined()
  }
})

it('refuses an invalid address', () => {
  expect(() => withProxyArp(new MemorySegment(), '')).toThrow('mac must be a unicast address like')
  expect(() => withProxyArp(new MemorySegment(), MAC).standInFor(['x'])).toThrow('10.77.0.2')
})
