import { expect, it } from 'vitest'
import { RowLedger } from '../../src/core/row-ledger.ts'

/** The rows 1 to 5, acknowledged at 10 to 50. */
function ledgerOfFive() {
  const ledger = new RowLedger()
  for (let row = 1; row <= 5; row++) ledger.acknowledge(row, row * 10)
  return ledger
}

it('reports a missing row, but none that came after the reading began', () => {
  expect(ledgerOfFive().audit(new Set([1, 3]), 40)).toEqual({
    dropped: 0,
    lost: [{ row: 2, at: 20 }],
  })
})

it('excuses only the rows of the announced time', () => {
  const { dropped, lost } = ledgerOfFive().audit(new Set([1]), 60, { since: 30, until: 40 })
  expect([dropped, lost.map(({ row }) => row)]).toEqual([2, [2, 5]])
})

it('does not miss dropped rows again', () => {
  const ledger = ledgerOfFive()
  ledger.audit(new Set([1, 2]), 60, { since: 30, until: 60 })
  expect(ledger.audit(new Set([1, 2]), 70)).toEqual({ dropped: 0, lost: [] })
  expect(ledger.acknowledged).toBe(5)
})
