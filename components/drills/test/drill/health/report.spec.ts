import { expect, test } from 'vitest'
import { describeHealth } from '../../../src/drill/health/report.ts'

test('each trial has a row, and a failure ends the report', () => {
  const trial = { fault: 'disk-full', role: 'leader', namedMs: 2_340, fix: 'free it' } as const
  const report = { ok: false, trials: [{ ...trial, message: 'is full' }], problem: 'not reported' }
  expect(
    describeHealth({ ...report, logs: { 'disk-1': ['no leader'] } }).map((line) =>
      line.replaceAll(/ +/g, ' '),
    ),
  ).toEqual([
    'FAULT ON REPORTED AFTER STATUS SAYS',
    'disk-full leader 2.3 s is full',
    'disk-1: no leader',
    'FAILED: not reported',
  ])
})
