import { expect, it } from 'vitest'
import type { Death } from '../../src/drill/failover-options.ts'
import {
  type DeathReport,
  describeFailovers,
  reportOf,
  UNSEEN,
} from '../../src/drill/failover-report.ts'

function death(how: Death, clientGapMs: number, ledPrimary = false): DeathReport {
  return { how, clientGapMs, ledPrimary, ...UNSEEN }
}

const found = { accel: 'tcg', backups: 1, acknowledged: 9, missing: 0, duplicated: 0, failures: [] }

it('reports wait times per kind of failure, with leader failures listed separately', () => {
  const kills = [death('host', 10), death('host', 30), death('host', 90, true), death('cut', 50)]
  expect(describeFailovers(reportOf({ ...found, kills }))).toEqual([
    '9 keys acknowledged, 0 missing, 0 written twice',
    '4 failures survived; the client waited 30 ms (median), 90 ms at most',
    '  host: 10 ms, 30 ms at most of 2',
    '  host, which led the shared state: 90 ms',
    '  cut: 50 ms',
    'ok: nothing was lost, and the connection never ended',
  ])
})

it('a failed drill has null for unmeasured values, and prints the reason', () => {
  const report = reportOf({ accel: 'tcg', backups: 1, kills: [], failures: ['it ended'] })
  expect(report).toMatchObject({ ok: false, acknowledged: null, connectionSurvived: null })
  expect(describeFailovers(report)).toEqual(['FAILED: it ended'])
})
