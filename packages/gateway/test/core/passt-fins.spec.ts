import { expect, it } from 'vitest'
import { FIN_REPEAT_MS, PasstFins } from '../../src/core/passt-fins.ts'
import { ACK, FIN, RESET, segmentFrame } from '../../src/core/tcp-segment.ts'

const [guest, server] = [
  { address: 0x0a_4d_00_02, port: 40_000 },
  { address: 0xc0_00_02_f0, port: 80 },
]
const LAST = 2 ** 32 - 1
const fin = segmentFrame(
  { from: server, to: guest },
  { flags: FIN | ACK, sequence: LAST, ack: 5, window: 1 },
)
const answer = (flags: number, ack: number): Uint8Array =>
  segmentFrame({ from: guest, to: server }, { flags, sequence: 5, ack, window: 1 })

it('repeats a FIN at growing intervals, and gives up after a minute', () => {
  const fins = new PasstFins()
  fins.toGuest(fin, 0)
  fins.fromGuest(answer(ACK, LAST))
  const seconds = Array.from({ length: 200 }, (_, second) => second)
  const sent = seconds.filter((second) => fins.due(second * FIN_REPEAT_MS).length > 0)
  expect([sent, fins.isWaiting]).toEqual([[1, 3, 7, 15, 31, 63], false])
})

it.each([
  ['acknowledges it', answer(ACK, 0)],
  ['resets the connection', answer(RESET, 7)],
])('forgets a FIN when the guest %s', (_, frame) => {
  const fins = new PasstFins()
  fins.toGuest(fin, 0)
  fins.fromGuest(frame)
  expect(fins.due(FIN_REPEAT_MS)).toEqual([])
})
