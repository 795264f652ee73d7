import { expect, it } from 'vitest'
import { BusyMeter, isLoaded } from '../../src/core/busy-meter.ts'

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

it('load is more than 15 % of a CPU, after startup', () => {
  const from = { nowMs: 5_000, usedMs: 0 }
  expect(isLoaded({ from, to: { nowMs: 6_000, usedMs: 150 } })).toBe(false)
  expect(isLoaded({ from, to: { nowMs: 6_000, usedMs: 151 } })).toBe(true)
  expect(isLoaded({ from: { nowMs: 0, usedMs: 0 }, to: { nowMs: 900, usedMs: 900 } })).toBe(false)
})
