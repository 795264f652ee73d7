import { expect, it } from 'vitest'
import { SendWindow, WINDOW_BYTES_MIN } from '../../src/core/send-window.ts'

/** Sends all that the window allows for ten seconds, over a path with this rate and round trip. */
function run(megabits: number, roundTripMs: number): { share: number; queueMs: number } {
  const [window, bytesPerMs] = [new SendWindow(), megabits * 125]
  const carried = [0]
  // The first message is short, like the control message with which a tunnel begins.
  let sent = 100
  window.sent(sent, 0)
  for (let now = 0; now < 10_000; now++) {
    window.acknowledged(carried[now - roundTripMs] ?? 0, now)
    const bytes = Math.max(0, window.room)
    if (bytes > 0) window.sent(bytes, now)
    sent += bytes
    carried.push(Math.min(sent, carried[now]! + bytesPerMs))
  }
  const [half, all] = [carried[5_000]!, carried.at(-1)!]
  return { share: (all - half) / (5_000 * bytesPerMs), queueMs: (sent - all) / bytesPerMs }
}

it.for([
  [100, 1],
  [100, 20],
  [100, 120],
  [400, 120],
  [20, 20],
] as const)('fills %s Mbit/s at %s ms, with a short queue', ([megabits, roundTripMs]) => {
  const { share, queueMs } = run(megabits, roundTripMs)
  expect(share).toBe(1)
  expect(queueMs).toBeLessThan(250)
})

it('refuses an acknowledgment that goes back, or beyond what was sent', () => {
  const window = new SendWindow()
  window.sent(100, 0)
  expect([101, 60, 59].map((total) => window.acknowledged(total, 1))).toEqual([false, true, false])
  expect(window.room).toBe(WINDOW_BYTES_MIN - 40)
})
