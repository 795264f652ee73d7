import { expect, test } from 'vitest'
import { describeProject } from '../../../src/drill/project/report.ts'

const REPORT = { ok: true, deployMs: 9_000, updateGapMs: 100, rebootMs: null, failures: [] }

test('a passed drill prints the median and the longest wait of both clients', () => {
  const roles = { how: 'plug', ranGuest: true, heldAddress: true, ledPrimary: false } as const
  const kills = [1_000, 9_000, 2_000].map((ms) => ({ ...roles, clientGapMs: ms, pageMs: ms + 500 }))
  expect(describeProject({ ...REPORT, kills, acknowledged: 70, missing: 0 })).toEqual([
    '70 keys acknowledged, 0 missing',
    '3 failures survived',
    '  the open connection waited 2.0 s (median), 9.0 s at most',
    '  a new connection waited 2.5 s (median), 9.5 s at most',
    expect.stringMatching(/^ok: /),
  ])
})

test('a drill that failed early prints only the reason', () => {
  const unreached = { kills: [], acknowledged: null, missing: null }
  const failed = { ...REPORT, ...unreached, ok: false, failures: ['no page'] }
  expect(describeProject(failed)).toEqual(['FAILED: no page'])
})
