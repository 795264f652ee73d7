import { expect, it } from 'vitest'
import { BusyMeter } from '../../src/core/busy-meter.ts'

it('startup and a day of idling do not count as busy, and do not offset later load', () => {
  const meter = new BusyMeter()
  const [nowMs, usedMs] = [86_400_000, 2_000_000]
  expect(meter.isBusy({ nowMs: 5_000, usedMs: 1_100 })).toBe(false)
  expect(meter.isBusy({ nowMs, usedMs })).toBe(false)
  expect(meter.isBusy({ nowMs: nowMs + 5_000, usedMs: usedMs + 550 })).toBe(false)
  expect(meter.isBusy({ nowMs: nowMs + 5_000, usedMs: usedMs + 551 })).toBe(true)
})

it('a CPU-heavy startup counts as busy', () => {
  expect(new BusyMeter().isBusy({ nowMs: 2_000, usedMs: 1_101 })).toBe(true)
})
