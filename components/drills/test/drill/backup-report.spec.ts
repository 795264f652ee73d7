import { expect, it } from 'vitest'
import { describeBackup } from '../../src/drill/backup/report.ts'

it('gives the sizes of the backups and the time of the recovery', () => {
  expect(describeBackup({ ok: true, sentBytes: [2 ** 24, 2 ** 19], recoveryMs: 102_600 })).toEqual([
    'the backups sent 16.0 MiB and 0.5 MiB; the recovery took 103 s',
    'ok: the new machines have all that was in the last backup',
  ])
})

it('gives only the problem of a drill that has failed', () => {
  const report = { ok: false, problem: 'the volume differs', sentBytes: [1] }
  expect(describeBackup(report)).toEqual(['FAILED: the volume differs'])
})
