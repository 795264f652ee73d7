import * as fc from 'fast-check'
import { describe, expect, it } from 'vitest'
import { LATENCY_PROFILES, LatencySwitch } from '../../src/core/latency-profile.ts'

it('defines profiles for low (LAN), medium and high (WAN) latency', () => {
  const columns = Object.values(LATENCY_PROFILES)
  const row = (name: keyof (typeof columns)[number]): readonly unknown[] =>
    columns.map((profile) => profile[name])
  expect(Object.keys(LATENCY_PROFILES)).toEqual(['low', 'medium', 'high'])
  expect(row('bufferFactor')).toEqual([0.5, 1, 3])
  expect(row('threshold')).toEqual([0.6, 0.7, 0.8])
  expect(row('curve')).toEqual([
    { type: 'linear' },
    { type: 'exponential', exponent: 2 },
    { type: 'exponential', exponent: 3 },
  ])
  expect(row('intervalMs')).toEqual([5, 25, 100])
  expect(row('emergencyPause')).toEqual([true, true, false])
})

describe('the latency class of a peer', () => {
  it.each([
    [0.1, 'low'],
    [9.99, 'low'],
    [10, 'medium'],
    [99.9, 'medium'],
    [100, 'high'],
    [5_000, 'high'],
  ])('is known after its first round trip: %d ms is %s', (ms, expected) => {
    const latency = new LatencySwitch()
    expect(latency.current).toBe('medium')
    expect(latency.step(ms, 7)).toBe(expected)
    expect(latency.current).toBe(expected)
  })

  it('changes when all round trips for two seconds agree', () => {
    const latency = new LatencySwitch()
    latency.step(1, 0)
    expect(latency.step(200, 10)).toBe('low')
    expect(latency.step(200, 1_000)).toBe('low')
    expect(latency.step(1, 2_000)).toBe('low') // One low sample restarts the wait.
    expect(latency.step(200, 2_100)).toBe('low')
    expect(latency.step(200, 4_099)).toBe('low')
    expect(latency.step(200, 4_100)).toBe('high')
    expect(latency.step(1, 4_200)).toBe('high')
    expect(latency.step(1, 6_200)).toBe('low')
  })

  it('does not flap near a threshold, whatever the samples and their timing', async () => {
    const near = fc.constantFrom(10, 100).chain((bound) =>
      fc.tuple(
        fc.constant(bound),
        fc.array(
          fc.record({
            ms: fc.double({ min: 0.81 * bound, max: 1.2 * bound, noNaN: true }),
            afterMs: fc.integer({ min: 1, max: 5_000 }),
          }),
          { maxLength: 200 },
        ),
      ),
    )
    await fc.assert(
      fc.property(near, ([bound, samples]) => {
        const latency = new LatencySwitch()
        let now = 0
        let changes = 0
        let current = latency.step(bound / 2, now)
        for (const { ms, afterMs } of samples) {
          const next = latency.step(ms, (now += afterMs))
          if (next !== current) changes++
          current = next
        }
        // The profile rises at most once, because values near the threshold do not lower it again.
        expect(changes).toBeLessThanOrEqual(1)
      }),
    )
  })
})
