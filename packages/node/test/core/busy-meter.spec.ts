import { expect, it } from 'vitest'
import { BusyMeter, isLoaded } from '../../src/core/busy-meter.ts'

it('startup and a day of idling do not count as busy, and do not offset later load', () => {
  const meter = new BusyMeter()
  const [nowMs, usedMs, events] = [86_400_000, 6_000_000, 9_000_000]
  expect(meter.isBusy({ nowMs: 5_000, usedMs: 2_500, events: 2_000 })).toBe(false)
  expect(meter.isBusy({ nowMs, usedMs, events })).toBe(false)
  expect(meter.isBusy({ nowMs: nowMs + 5_000, usedMs: usedMs + 1_500, events })).toBe(false)
  expect(meter.isBusy({ nowMs: nowMs + 5_000, usedMs: usedMs + 1_501, events })).toBe(true)
})

it('a CPU-heavy startup counts as busy', () => {
  expect(new BusyMeter().isBusy({ nowMs: 3_000, usedMs: 2_501, events: 0 })).toBe(true)
})

it('a stream of requests counts as busy, even at startup and with little CPU time', () => {
  const meter = new BusyMeter()
  expect(meter.isBusy({ nowMs: 1_000, usedMs: 500, events: 1_900 })).toBe(false)
  expect(meter.isBusy({ nowMs: 1_000, usedMs: 500, events: 1_901 })).toBe(true)
})

it('load is more than 15 % of a CPU, after startup', () => {
  const at = (nowMs: number, usedMs: number) => ({ nowMs, usedMs, events: 0 })
  expect(isLoaded({ from: at(5_000, 0), to: at(6_000, 150) })).toBe(false)
  expect(isLoaded({ from: at(5_000, 0), to: at(6_000, 151) })).toBe(true)
  expect(isLoaded({ from: at(0, 0), to: at(900, 900) })).toBe(false)
})
