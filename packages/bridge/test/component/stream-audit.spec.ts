import type { Clock } from '@mycelium/interface'
import { expect, it } from 'vitest'
import { StreamAudit } from '../../src/component/stream-audit.ts'
import { AUDITED_BURST, AUDITED_INTERVAL_MS } from '../../src/core/audit-budget.ts'

function setUp() {
  const entries: { readonly event: string; readonly detail?: object }[] = []
  const time = { now: 0, onDue: () => {} }
  const clock: Clock = {
    now: () => time.now,
    unixMs: () => time.now,
    schedule: (_, onDue) => {
      time.onDue = onDue
      return () => {}
    },
  }
  const audit = new StreamAudit({ clock, audit: { append: (one) => entries.push(one) } }, 'garden')
  let count = 0
  const carry = (streams: number, direction: 'in' | 'out' = 'in'): string[] => {
    for (let left = streams; left > 0; left--) {
      const stream = { id: `${++count}`, name: 'files', direction }
      audit.opened(stream)
      audit.closed({ ...stream, durationMs: 1.5, sentBytes: 2, receivedBytes: 3, isComplete: true })
    }
    return entries.splice(0).map(({ event }) => event)
  }
  return { audit, entries, time, carry }
}

it('adds up the streams beyond the budget, and audits them again as it grows', () => {
  const { entries, time, carry } = setUp()
  expect(carry(AUDITED_BURST)).toHaveLength(2 * AUDITED_BURST)
  expect(carry(5)).toEqual([])
  time.onDue()
  const sums = { bridge: 'garden', streams: 5, refusals: 0, sentBytes: 10, receivedBytes: 15 }
  expect(entries.splice(0)).toEqual([{ event: 'bridge:summary', detail: sums }])
  time.now += AUDITED_INTERVAL_MS
  expect(carry(2)).toEqual(['bridge:opened', 'bridge:closed'])
})

it("the other side's floods do not use the budget of this side's streams", () => {
  const { audit, entries, carry } = setUp()
  carry(AUDITED_BURST + 1)
  for (let left = AUDITED_BURST + 1; left > 0; left--)
    audit.refused({ id: '0', name: 'files', why: 'busy', count: 7 })
  expect(entries.splice(0)).toHaveLength(AUDITED_BURST)
  expect(carry(1, 'out')).toEqual(['bridge:opened', 'bridge:closed'])
  audit[Symbol.dispose]()
  expect(entries).toMatchObject([{ detail: { streams: 1, refusals: 7 } }])
})
