import { expect, it } from 'vitest'
import { arpFrame, readArp } from '../../src/core/ethernet.ts'
import { LENGTH_BYTES } from '../../src/core/frame-batch.ts'
import { replyToProbe, ReservedAddresses } from '../../src/core/lan-filter.ts'

const [GUEST, MACHINE] = ['02:00:00:00:00:01', '02:00:00:00:00:02']
const MEMBER = '192.168.1.20'

function replyTo(from: string, address: string) {
  const frame = arpFrame('request', { mac: GUEST, address: from }, { address })
  const reserved = new ReservedAddresses([MEMBER])
  const reply = replyToProbe(frame.subarray(LENGTH_BYTES), MACHINE, reserved)
  return reply && readArp(reply)
}

it('answers a probe for a reserved address, and no other request', () => {
  const by = { mac: MACHINE, address: MEMBER }
  expect(replyTo('0.0.0.0', MEMBER)).toEqual({ isQuestion: false, by, address: '0.0.0.0' })
  expect(replyTo('0.0.0.0', '192.168.1.50')).toBeUndefined()
  expect(replyTo('192.168.1.50', MEMBER)).toBeUndefined()
})
