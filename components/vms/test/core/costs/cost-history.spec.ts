import { expect, it } from 'vitest'
import {
  costBetween,
  CostHistory,
  SLOT_MS,
  SLOTS_MAX,
  summarize,
} from '../../../src/core/costs/cost-history.ts'
import { costLines } from '../../../src/core/costs/cost-lines.ts'

const MINUTE = { ms: 60_000, sentBytes: 6_144_000, writtenBytes: 61_440, cpuMs: 1_860 }
const DAY_MS = 86_400_000

function historyOf(minutes: number): CostHistory {
  const history = new CostHistory()
  for (let minute = 1; minute <= minutes; minute++) history.add(MINUTE, minute * 60_000 - 1)
  return history
}

const linesAt = (history: CostHistory, unixMs: number): string[] =>
  costLines(summarize(history.slots(unixMs), unixMs)!)

it('shows the current rates, and the totals once they cover more', () => {
  const rates = 'cost: 100 KiB/s to standbys, 1 KiB/s of disk writes, 3.1% of a CPU, over the last'
  expect(linesAt(historyOf(7), 420_000)).toEqual([`${rates} 7 min`])
  expect(linesAt(historyOf(61), 3_660_000)).toEqual([
    `${rates} 6 min`,
    'last day: 357 MiB to standbys, 3.6 MiB of disk writes, 113 s of CPU time, ' +
      'in 61 min of running',
  ])
  expect(linesAt(historyOf(3_000), 3_000 * 60_000)[1]).toBe(
    'last day: 8.2 GiB to standbys, 84.1 MiB of disk writes, 44 min of CPU time',
  )
  expect(linesAt(historyOf(7), DAY_MS / 2)).toEqual([expect.stringMatching(/^last day: /)])
})

it('leaves out what was not measured, and derives nothing from a moment', () => {
  const history = new CostHistory()
  history.add({ ms: 9_999, cpuMs: 0 }, 0)
  expect(summarize(history.slots(0), 0)).toBeUndefined()
  history.add({ ms: 1, cpuMs: 100 }, 0)
  expect(linesAt(history, 0)).toEqual(['cost: 1% of a CPU, over the last 10 s'])
})

it('never counts backwards when a process has ended', () => {
  const to = { ms: 61_000, sentBytes: 0, writtenBytes: 5, cpuMs: 0 }
  expect(costBetween({ from: MINUTE, to })).toEqual({ ...to, ms: 1_000, writtenBytes: 0 })
})

it('counts nothing twice when hosts exchange their slots', () => {
  const [active, standby] = [historyOf(7), new CostHistory()]
  standby.merge(historyOf(6).slots(420_000), 420_000)
  for (const [from, to] of [
    [standby, active],
    [active, standby],
    [standby, active],
  ] as const)
    to.merge(from.slots(420_000), 420_000)
  for (const one of [active, standby])
    expect(one.slots(420_000)).toEqual(historyOf(7).slots(420_000))
})

it('lowers no amount when the former host returns with its part of a slot', () => {
  const history = historyOf(3)
  history.add({ ...MINUTE, ms: 10_000, sentBytes: 1e9 }, 290_000)
  history.merge(historyOf(4).slots(300_000), 300_000)
  expect(history.slots(300_000)).toMatchObject([
    { ms: 240_000, sentBytes: 3 * MINUTE.sentBytes + 1e9 },
  ])
})

it('shows at most a day, and keeps it while the clock is some hours behind', () => {
  const now = 2 * DAY_MS
  const history = historyOf(now / 60_000)
  history.merge(
    [0, 1, 2].map((slot) => ({ ...MINUTE, at: now + slot * SLOT_MS })),
    now,
  )
  expect(history.slots(now)).toHaveLength(SLOTS_MAX)
  history.merge([], now - DAY_MS / 4)
  expect(history.slots(now)).toHaveLength(SLOTS_MAX)
})
