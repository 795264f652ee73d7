import { describe, expect, it } from 'vitest'
import { LinkGauge } from '../../src/core/link-gauge.ts'

const WINDOW_MS = 10_000
const SAMPLES = 16

/** Sends `bytes` at `sentAt`, and reports their arrival `ms` later. */
function roundTrip(gauge: LinkGauge, bytes: number, sentAt: number, ms: number): void {
  gauge.arrived(gauge.sent(bytes, sentAt), sentAt + ms)
}

describe('link gauge', () => {
  it('has no estimates before anything has arrived', () => {
    const gauge = new LinkGauge()
    gauge.sent(1_000, 0)
    const { roundTripMs, roundTripLeastMs, bandwidth, loss } = gauge
    expect({ roundTripMs, roundTripLeastMs, bandwidth, loss }).toEqual({
      roundTripMs: undefined,
      roundTripLeastMs: undefined,
      bandwidth: undefined,
      loss: 0,
    })
  })

  it('smooths the round-trip time with a gain of 1/8 and keeps the minimum', () => {
    const gauge = new LinkGauge()
    gauge.roundTrip(100, 0)
    expect(gauge.roundTripMs).toBe(100)
    gauge.roundTrip(180, 1)
    expect(gauge.roundTripMs).toBe(110)
    expect(gauge.roundTripLeastMs).toBe(100)
    gauge.roundTrip(30, 2)
    expect(gauge.roundTripMs).toBe(100)
    expect(gauge.roundTripLeastMs).toBe(30)
  })

  it('raises the minimum round-trip time after two windows, not after one', () => {
    const gauge = new LinkGauge()
    gauge.roundTrip(10, 0)
    gauge.roundTrip(50, WINDOW_MS - 1)
    gauge.roundTrip(50, WINDOW_MS)
    expect(gauge.roundTripLeastMs).toBe(10)
    gauge.roundTrip(50, 2 * WINDOW_MS - 1)
    expect(gauge.roundTripLeastMs).toBe(10)
    gauge.roundTrip(50, 2 * WINDOW_MS)
    expect(gauge.roundTripLeastMs).toBe(50)
  })

  it('measures bandwidth from all bytes that arrived while a fragment was in flight', () => {
    const gauge = new LinkGauge()
    // Send four in a row over a path of 100 bytes per millisecond with a delay of 10 ms.
    const sent = [0, 1, 2, 3].map(() => gauge.sent(1_000, 0))
    sent.forEach((one, index) => gauge.arrived(one, 10 + 10 * (index + 1)))
    expect(gauge.bandwidth).toBe(80) // 4000 bytes took 50 ms, including the round trip.
    const more = [4, 5, 6, 7].map(() => gauge.sent(1_000, 50))
    more.forEach((one, index) => gauge.arrived(one, 50 + 10 * (index + 1)))
    expect(gauge.bandwidth).toBe(100)
  })

  it('expires the peak bandwidth after a window of samples, and does not divide by zero', () => {
    const gauge = new LinkGauge()
    roundTrip(gauge, 1_000, 0, 0)
    expect(gauge.bandwidth).toBe(100_000) // Zero time counts as 0.01 ms.
    for (let sample = 1; sample < SAMPLES; sample++) roundTrip(gauge, 100, 100 * sample, 10)
    expect(gauge.bandwidth).toBe(100_000)
    roundTrip(gauge, 100, 100 * SAMPLES, 10)
    expect(gauge.bandwidth).toBe(10)
  })

  it('ignores bandwidth samples after an idle period, unless they raise the estimate', () => {
    const gauge = new LinkGauge()
    gauge.idle()
    for (let count = 0; count < 2 * SAMPLES; count++) {
      roundTrip(gauge, 1, 100 * count, 10)
      gauge.idle()
    }
    expect(gauge.bandwidth).toBeUndefined()
    expect(gauge.roundTripMs).toBe(10)
    // Send back to back: only the first send follows an idle period.
    roundTrip(gauge, 1_000, 10_000, 10)
    roundTrip(gauge, 1_000, 10_010, 10)
    expect(gauge.bandwidth).toBe(100)
    gauge.idle()
    roundTrip(gauge, 1, 20_000, 10)
    expect(gauge.bandwidth).toBe(100)
    gauge.idle()
    roundTrip(gauge, 5_000, 30_000, 10)
    expect(gauge.bandwidth).toBe(500)
  })

  it('smooths the loss rate with a gain of 1/64', () => {
    const gauge = new LinkGauge()
    gauge.lost()
    expect(gauge.loss).toBe(1 / 64)
    roundTrip(gauge, 1, 0, 1)
    expect(gauge.loss).toBe((1 / 64) * (63 / 64))
    for (let count = 0; count < 1_000; count++) gauge.lost()
    expect(gauge.loss).toBeGreaterThan(0.99)
    expect(gauge.loss).toBeLessThanOrEqual(1)
    for (let count = 0; count < 1_000; count++) roundTrip(gauge, 1, count, 1)
    expect(gauge.loss).toBeLessThan(0.01)
  })
})
