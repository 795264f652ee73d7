import { describe, expect, it } from 'vitest'
import {
  TTL_CLOCKS_MAX,
  TTL_ENDS_AT_ONCE_MAX,
  TtlClocks,
} from '../../../src/core/server/ttl-clocks.ts'

/** Returns the TTL clocks of leases that exist until the test adds them to `gone`. */
function clocksOf(
  leases: readonly (readonly [bigint, number])[],
  now = 0,
): { readonly clocks: TtlClocks; readonly gone: Set<bigint> } {
  const gone = new Set<bigint>()
  return { clocks: new TtlClocks(leases, now, (id) => !gone.has(id)), gone }
}

describe('lease expiry', () => {
  it('is one TTL after the member became the serving leader, whatever it was before', () => {
    const leases = [
      [1n, 1_000],
      [2n, 3_000],
    ] as const
    const { clocks } = clocksOf(leases, 5_000)
    expect(clocks.due(5_999)).toEqual([])
    expect(clocks.due(6_000)).toEqual([1n])
    expect(clocks.due(8_000)).toEqual([2n])
  })

  it('is one TTL after the grant, and after each keep-alive', () => {
    const { clocks } = clocksOf([])
    clocks.granted(1n, 1_000, 100)
    expect(clocks.due(1_099)).toEqual([])
    expect(clocks.keepAlive(1n, 1_000, 1_099)).toBe(true)
    expect(clocks.due(2_098)).toEqual([])
    expect(clocks.due(2_099)).toEqual([1n])
  })

  it('is never moved earlier by an older keep-alive', () => {
    const { clocks } = clocksOf([[1n, 1_000]], 500)
    expect(clocks.keepAlive(1n, 1_000, 100)).toBe(true)
    expect(clocks.due(1_499)).toEqual([])
    expect(clocks.due(1_500)).toEqual([1n])
  })

  it('also happens for a lease known only from a keep-alive', () => {
    const { clocks } = clocksOf([])
    expect(clocks.keepAlive(7n, 1_000, 0)).toBe(true)
    expect(clocks.due(1_000)).toEqual([7n])
  })

  it('is reported once, after which the lease cannot be kept alive', () => {
    const { clocks } = clocksOf([[1n, 1_000]])
    expect(clocks.due(1_000)).toEqual([1n])
    expect(clocks.due(9_000)).toEqual([])
    expect(clocks.keepAlive(1n, 1_000, 1_000)).toBe(false)
  })

  it('is reported again if its proposal was dropped', () => {
    const { clocks } = clocksOf([[1n, 1_000]])
    clocks.due(1_000)
    clocks.retry(1n)
    expect(clocks.due(1_000)).toEqual([1n])
    clocks.retry(1n)
    expect(clocks.keepAlive(1n, 1_000, 1_000)).toBe(true)
    expect(clocks.due(1_999)).toEqual([])
  })

  it('is no longer reported once the lease has ended', () => {
    const { clocks } = clocksOf([[1n, 1_000]])
    clocks.due(1_000)
    clocks.ended(1n)
    clocks.retry(1n)
    expect(clocks.due(9_000)).toEqual([])
    expect(clocks.count).toBe(0)
  })

  it('is not reported for a lease that was already revoked', () => {
    const { clocks, gone } = clocksOf([
      [1n, 1_000],
      [2n, 1_000],
    ])
    gone.add(1n)
    expect(clocks.due(1_000)).toEqual([2n])
    expect(clocks.count).toBe(1)
  })
})

it('a keep-alive for an unknown lease is refused', () => {
  const { clocks } = clocksOf([[1n, 1_000]])
  expect(clocks.keepAlive(2n, undefined, 0)).toBe(false)
  expect(clocks.count).toBe(1)
})

it('expires a limited number of leases per turn, and the rest in later turns', () => {
  const count = 2 * TTL_ENDS_AT_ONCE_MAX + 1
  const leases = Array.from({ length: count }, (_, index) => [BigInt(index), 1_000] as const)
  const { clocks } = clocksOf(leases)
  const turns = [1, 2, 3, 4].map(() => clocks.due(1_000))
  expect(turns.map(({ length }) => length)).toEqual([
    TTL_ENDS_AT_ONCE_MAX,
    TTL_ENDS_AT_ONCE_MAX,
    1,
    0,
  ])
  expect(new Set(turns.flat()).size).toBe(count)
})

it('keeps a bounded number of deadlines, however many leases are granted and revoked', () => {
  const { clocks, gone } = clocksOf([[0n, 1_000]])
  for (let id = 1n; id <= 3 * TTL_CLOCKS_MAX; id++) {
    clocks.granted(id, 86_400_000, 0)
    gone.add(id)
    expect(clocks.count).toBeLessThanOrEqual(TTL_CLOCKS_MAX)
  }
  expect(clocks.due(1_000)).toEqual([0n])
})
