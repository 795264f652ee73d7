import { createSeededRandom } from '@mycelium/simulator'
import { describe, expect, it } from 'vitest'
import { SessionPaths } from '../../src/core/session-paths.ts'

const config = { backoffMs: 10, backoffMsMax: 80, retryMs: 1_000 }
const beside = { why: 'refused', wasUp: false, hasWorked: false, isAlone: false }
const alone = { ...beside, isAlone: true }
const worked = { ...beside, why: 'cut', wasUp: true, hasWorked: true }

function pathsOf(count: number, seed = 1): SessionPaths {
  const paths = new SessionPaths(createSeededRandom(seed), config)
  for (let path = 0; path < count; path++) paths.add(path, undefined)
  return paths
}

/** Returns the retry delays after `count` consecutive failures at time 0. */
function waits(paths: SessionPaths, count: number, how: typeof alone): number[] {
  return Array.from({ length: count }, () => {
    paths.down(0, how, 0)
    return paths.nextAttemptAt([])
  })
}

describe('session paths', () => {
  it('tries each path immediately, except those that have a link', () => {
    const paths = pathsOf(3)
    expect(paths.due([], 0)).toEqual([0, 1, 2])
    expect(paths.due([{ path: 1 }], 0)).toEqual([0, 2])
    expect(paths.due([{ path: 0 }, { path: 1 }, { path: 2 }], 0)).toEqual([])
    expect(paths.nextAttemptAt([{ path: 0 }, { path: 1 }, { path: 2 }])).toBe(Infinity)
    expect(new SessionPaths(createSeededRandom(1), config).nextAttemptAt([])).toBe(Infinity)
  })

  it('without a link, doubles the retry delay with 50% jitter, up to the limit', () => {
    const wholes = [10, 20, 40, 80, 80, 80]
    const firsts = new Set<number>()
    for (let seed = 1; seed <= 100; seed++) {
      const times = waits(pathsOf(1, seed), wholes.length, alone)
      times.forEach((ms, index) => {
        const whole = wholes[index] ?? NaN
        expect(ms, `seed ${seed}`).toBeGreaterThanOrEqual(whole / 2)
        expect(ms, `seed ${seed}`).toBeLessThanOrEqual(whole)
      })
      firsts.add(times[0] ?? NaN)
    }
    expect([...firsts].sort((a, b) => a - b)).toEqual([5, 6, 7, 8, 9, 10])
  })

  it('while other links are up, multiplies the retry delay by 1.5, up to a minute', () => {
    for (let seed = 1; seed <= 20; seed++) {
      const times = waits(pathsOf(1, seed), 100, beside)
      times.forEach((ms, index) => {
        const whole = Math.ceil(Math.min(60_000, 1_000 * 1.5 ** index))
        expect(ms, `seed ${seed}`).toBeGreaterThanOrEqual(whole / 2)
        expect(ms, `seed ${seed}`).toBeLessThanOrEqual(whole)
      })
    }
  })

  it('retries immediately after losing a working link, and resets the failure count', () => {
    const paths = pathsOf(1)
    waits(paths, 5, alone)
    paths.down(0, worked, 100)
    expect(paths.due([], 100)).toEqual([0])
    expect(paths.failed([])).toEqual([])
    paths.down(0, alone, 100)
    expect(paths.nextAttemptAt([])).toBeLessThanOrEqual(110)
  })

  it('immediately retries a link that broke before receiving anything, but only once', () => {
    const paths = pathsOf(1)
    const broken = { ...worked, hasWorked: false }
    paths.down(0, broken, 100)
    expect(paths.due([], 100)).toEqual([0])
    paths.down(0, broken, 100)
    expect(paths.nextAttemptAt([])).toBeGreaterThanOrEqual(100 + 750)
  })

  it('tries all paths regardless of backoff when no link makes progress', () => {
    const paths = pathsOf(2)
    waits(paths, 20, beside)
    expect(paths.due([{ path: 1 }], 10)).toEqual([])
    paths.hurry(11)
    expect(paths.due([], 11)).toEqual([0, 1])
  })

  it('reports failed paths, their consecutive failures and the last reason', () => {
    const paths = pathsOf(3)
    waits(paths, 2, beside)
    paths.down(0, { ...beside, why: 'no route' }, 0)
    paths.down(2, beside, 0)
    expect(paths.failed([{ path: 2 }])).toEqual([{ path: 0, failures: 3, why: 'no route' }])
  })

  it('resets a path that is added again, and does not try a removed one', () => {
    const paths = pathsOf(2)
    waits(paths, 20, beside)
    expect(paths.due([], 0)).toEqual([1])
    paths.add(0, 3)
    expect(paths.due([], 0)).toEqual([1, 0].sort())
    expect([paths.weightOf(0), paths.weightOf(1), paths.weightOf(9)]).toEqual([
      3,
      undefined,
      undefined,
    ])
    paths.remove(0)
    paths.down(0, alone, 0)
    expect(paths.due([], 1_000)).toEqual([1])
  })
})
