import { expect, test } from 'vitest'
import { describeMajority } from '../../src/drill/majority-report.ts'

const REPORT = { ok: true, accel: 'tcg', ttlMs: 3_000, stopMs: 2_100, failures: [] }

test('a passed drill compares the stop with the lease', () => {
  expect(describeMajority({ ...REPORT, acknowledged: 40, missing: 0 })).toEqual([
    'the guest fell silent after 2100 ms; its lease was good for 3000 ms',
    '40 rows acknowledged, 0 missing',
    expect.stringMatching(/^ok: /),
  ])
})

test('a failed drill omits the figures that it did not reach', () => {
  const unreached = { stopMs: null, acknowledged: null, missing: null }
  const failed = { ...REPORT, ...unreached, ok: false, failures: ['it ran on'] }
  expect(describeMajority(failed)).toEqual(['it ran on'])
})
