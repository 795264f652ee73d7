import { createSeededRandom } from '@mycelium/simulator'
import { describe, expect, it } from 'vitest'
import { PAUSE_MS_MAX, PAUSE_MS_MIN, PAUSE_SHARE } from '../../../src/constants.ts'
import { Backoff } from '../../../src/core/client/backoff.ts'

describe('a growing backoff pause', () => {
  it.each([
    [0, PAUSE_MS_MIN],
    [PAUSE_MS_MIN / PAUSE_SHARE, PAUSE_MS_MIN],
    [800, 100],
    [PAUSE_MS_MAX / PAUSE_SHARE, PAUSE_MS_MAX],
    [1e9, PAUSE_MS_MAX],
  ])('after %d ms is at most %d, and at least half of that', (since, most) => {
    const pause = new Backoff(createSeededRandom(1))
    pause.begin(1_000)
    const pauses = Array.from({ length: 200 }, () => pause.after(1_000 + since) - 1_000 - since)
    expect(Math.min(...pauses)).toBeGreaterThanOrEqual(most / 2)
    expect(Math.max(...pauses)).toBeLessThanOrEqual(most)
    expect(Math.max(...pauses) - Math.min(...pauses)).toBeGreaterThan(most / 4)
  })

  it('is short again after end()', () => {
    const pause = new Backoff(createSeededRandom(1))
    pause.begin(0)
    expect(pause.after(100_000) - 100_000).toBeGreaterThan(PAUSE_MS_MIN)
    pause.end()
    expect(pause.after(100_000) - 100_000).toBeLessThanOrEqual(PAUSE_MS_MIN)
  })
})
