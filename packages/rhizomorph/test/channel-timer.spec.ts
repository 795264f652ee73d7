import { createVirtualClock } from '@mycelium/simulator'
import { expect, test, vi } from 'vitest'
import { ChannelTimer } from '../src/channel-timer.ts'

test('does not wake a quiet channel for a deadline that has moved', async () => {
  const clock = createVirtualClock()
  const firedAt: number[] = []
  const timer = new ChannelTimer(clock, () => firedAt.push(clock.now() - start))
  const start = clock.now()
  timer.set(start + 50, start)
  timer.set(start + 500, start)
  await clock.advance(1_000)
  expect(firedAt).toEqual([500])
})

test('sets few timers for a busy channel, and fires no later than its deadline', async () => {
  const clock = createVirtualClock()
  const schedule = vi.fn(clock.schedule.bind(clock))
  const fire = vi.fn()
  const timer = new ChannelTimer({ schedule }, fire)
  const start = clock.now()
  for (let message = 0; message < 1_000; message++) timer.set(start + 50 + message, start)
  expect(schedule.mock.calls.length).toBeLessThan(10)
  timer.set(start + 20, start)
  await clock.advance(20)
  expect(fire).toHaveBeenCalledOnce()
})
