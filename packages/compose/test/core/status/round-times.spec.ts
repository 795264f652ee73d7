import { expect, it } from 'vitest'
import { ROUND_INTERVAL_MS, untilNextRound } from '../../../src/core/status/round-times.ts'

const nextAt = (id: string, now: number): number => now + untilNextRound(id, now)

it('gives all nodes the same moments, one in each interval, even if a timer fires early', () => {
  for (const id of ['shop', 'photos']) {
    for (let now = 0; now < 3 * ROUND_INTERVAL_MS; now += 997) {
      const at = nextAt(id, now)
      expect((at - nextAt(id, 0)) % ROUND_INTERVAL_MS).toBe(0)
      expect(nextAt(id, at - 1)).toBe(at + ROUND_INTERVAL_MS)
      expect(nextAt(id, at + 5_000)).toBe(at + ROUND_INTERVAL_MS)
    }
  }
})

it('spreads projects over the interval', () => {
  expect(new Set(Array.from('abcdefg', (id) => nextAt(id, 0))).size).toBe(7)
})
