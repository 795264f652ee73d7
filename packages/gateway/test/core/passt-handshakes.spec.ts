import { expect, it } from 'vitest'
import { ANSWER_WAIT_MS, PasstHandshakes, UNANSWERED_MAX } from '../../src/core/passt-handshakes.ts'
import { ACK, RESET, SYN } from '../../src/core/tcp-segment.ts'
import { end, packet } from '../packets.ts'

const SERVER = end('192.0.2.1', 80)
const fromGuest = (flags: number, port = 1): Uint8Array =>
  packet(end('10.77.0.2', port), SERVER, { flags }).frame

it('drops a repeated SYN and a reset until passt has answered', () => {
  const handshakes = new PasstHandshakes()
  const admitted = (): boolean[] =>
    [RESET, SYN, SYN, RESET, ACK].map((flags) => handshakes.admits(fromGuest(flags), 0))
  expect(admitted()).toEqual([true, true, false, false, true])
  expect(handshakes.admits(fromGuest(SYN, 2), 0)).toBe(true)
  handshakes.noteAnswer(packet(SERVER, end('10.77.0.2', 1), { flags: SYN | ACK }).frame)
  expect(admitted()).toEqual([true, true, false, false, true])
  expect(handshakes.admits(fromGuest(SYN, 2), 0)).toBe(false)
})

it('admits a SYN again if the first was never answered', () => {
  const handshakes = new PasstHandshakes()
  const times = [0, ANSWER_WAIT_MS - 1, ANSWER_WAIT_MS]
  expect(times.map((now) => handshakes.admits(fromGuest(SYN), now))).toEqual([true, false, true])
})

it('forgets the oldest handshake beyond its limit', () => {
  const handshakes = new PasstHandshakes()
  for (let port = 1; port <= UNANSWERED_MAX; port++) handshakes.admits(fromGuest(SYN, port), 0)
  expect(handshakes.admits(fromGuest(SYN, 1), 0)).toBe(false)
  handshakes.admits(fromGuest(SYN, UNANSWERED_MAX + 1), 0)
  expect(handshakes.admits(fromGuest(SYN, 1), 0)).toBe(true)
})
