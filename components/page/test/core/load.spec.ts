import { expect, it } from 'vitest'
import { parseCounters, ratesBetween } from '../../src/core/load.ts'

const counters = (atMs: number, ticks: string, bytes: Record<string, number>) => {
  const rows = Object.entries(bytes).map(
    ([name, one]) => `  ${name}: ${one} 1 0 0 0 0 0 0 ${one} 1 0`,
  )
  const devices = ['Inter-|   Receive', ' face |bytes', ...rows].join('\n')
  return parseCounters({ atMs, stat: `cpu  ${ticks}\ncpu0 1 2 3 4\n`, devices })
}
const from = counters(0, '100 0 0 100 0 0 0 0 50 0', { lo: 0, eth0: 1_000, br0: 0 })

it('counts guests once, waits for the disk as idle, and only the busiest interface', () => {
  const to = counters(2_000, '120 0 5 150 25 0 0 0 70 0', {
    lo: 9e6,
    eth0: 4_000,
    br0: 2_000,
    tap0: 9e6,
  })
  expect(ratesBetween({ from, to })).toEqual({ cpuPercent: 25, networkBytesPerSecond: 3_000 })
})

it('reports no load for counters that stand still or were reset', () => {
  for (const to of [from, counters(1_000, '1 0 0 1 0 0 0 0', { eth0: 5 })])
    expect(ratesBetween({ from, to })).toEqual({ cpuPercent: 0, networkBytesPerSecond: 0 })
})
