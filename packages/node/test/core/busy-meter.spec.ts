import { expect, it } from 'vitest'
import { BusyMeter } from '../../src/core/busy-meter.ts'

it('a start and a day of idling are no work, and are no credit for work that follows', () => {
  const meter = new BusyMeter()
  const [nowMs, usedMs] = [86_400_000, 2_000_000]
  expect(meter.isBusy({ nowMs: 700, usedMs: 700 })).toBe(false)
  expect(meter.isBusy({ nowMs, usedMs })).toBe(false)
  expect(meter.isBusy({ nowMs: nowMs + 5_000, usedMs: usedMs + 1_250 })).toBe(false)
  expect(meter.isBusy({ nowMs: nowMs + 5_000, usedMs: usedMs + 1_251 })).toBe(true)
})
