import type { AuditEntry } from '@mycelium/identity'
import { createVirtualClock } from '@mycelium/simulator'
import { expect, it } from 'vitest'
import {
  RefusalAudit,
  REFUSALS_BURST,
  REFUSALS_INTERVAL_MS,
  REFUSED_CALLERS_MAX,
} from '../../src/toolkit/refusal-audit.ts'

const ENTRY = { event: 'command:ring', address: 'afar', reason: 'refused: no' }

function open() {
  const clock = createVirtualClock()
  const entries: AuditEntry[] = []
  const refusals = new RefusalAudit({ clock, audit: { append: (one) => void entries.push(one) } })
  const refuse = (caller: string, count: number): void => {
    for (let index = 0; index < count; index++) refusals.append(caller, ENTRY)
  }
  const sums = () => entries.flatMap(({ detail }) => (detail ? [detail] : []))
  return { clock, entries, refusals, refuse, sums }
}

it("sums what exceeds a caller's burst, and still writes the refusals of others", () => {
  const { clock, entries, refuse } = open()
  refuse('eve', REFUSALS_BURST + 1_000)
  refuse('bob', 1)
  expect(entries).toHaveLength(REFUSALS_BURST + 1)
  clock.advanceSync(REFUSALS_INTERVAL_MS)
  const detail = { caller: 'eve', count: 1_000, last: ENTRY.event }
  expect(entries.slice(REFUSALS_BURST + 1)).toEqual([
    { ...ENTRY, event: 'refusals:summed', detail },
  ])
})

it('writes two entries in each interval for a caller that never stops', () => {
  const { clock, entries, refuse } = open()
  for (let interval = 0; interval < 10; interval++) {
    refuse('eve', 100)
    clock.advanceSync(REFUSALS_INTERVAL_MS)
  }
  expect(entries).toHaveLength(REFUSALS_BURST + 19)
})

it('counts callers beyond the limit as one, until it has forgotten the quiet ones', () => {
  const { clock, refusals, refuse, sums } = open()
  for (let index = 0; index < REFUSED_CALLERS_MAX + REFUSALS_BURST + 3; index++)
    refuse(`${index}`, 1)
  clock.advanceSync(REFUSALS_INTERVAL_MS)
  refuse('eve', REFUSALS_BURST + 1)
  refusals[Symbol.dispose]()
  expect(sums()).toMatchObject([
    { caller: '(others)', count: 3 },
    { caller: 'eve', count: 1 },
  ])
})

it('loses no count when it is disposed of, or afterwards', () => {
  const { entries, refusals, refuse, sums } = open()
  refuse('eve', REFUSALS_BURST + 2)
  refusals[Symbol.dispose]()
  refuse('eve', 1)
  expect(sums()).toMatchObject([{ count: 2 }])
  expect(entries).toHaveLength(REFUSALS_BURST + 2)
})
