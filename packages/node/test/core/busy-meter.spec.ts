import { expect, it } from 'vitest'
import { BusyMeter } from '../../src/core/busy-meter.ts'

it('a start and a day of idling are no work, and are no credit for work that follows', () => {
  const meter = new BusyMeter()
  const [nowMs, usedMs] = [86_400_000, 2_000_000]
  expect(meter.isBusy({ nowMs: 5_000, usedMs: 1_100 })).toBe(false)
  expect(meter.isBusy({ nowMs, usedMs })).toBe(false)
  expect(meter.isBusy({ nowMs: nowMs + 5_000, usedMs: usedMs + 550 })).toBe(false)
  expect(meter.isBusy({ nowMs: nowMs + 5_000, usedMs: usedMs + 551 })).toBe(true)
})

it('a long start is work', () => {
  expect(new BusyMeter().isBusy({ nowMs: 2_000, usedMs: 1_101 })).toBe(true)
})
