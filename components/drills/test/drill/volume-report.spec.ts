import { expect, test } from 'vitest'
import { describeVolume, type VolumeReport } from '../../src/drill/volume-report.ts'

const REPORT: VolumeReport = {
  ...{ ok: true, seed: 7, ttlMs: 3_000, slowMs: 1_000, writes: 9, flushes: 2, reads: 20 },
  ...{ missing: 0, stale: 0, damaged: 0, errors: 0 },
  kills: [30, 5_000, 900, 100].map((waitMs, at) => ({
    how: at === 1 ? 'all' : 'copy-cut',
    ledPrimary: false,
    waitMs,
  })),
}

test('each kind of failure has a line with its longest wait', () => {
  const lines = describeVolume(REPORT).map((line) => line.replaceAll(/ +/g, ' '))
  expect(lines.slice(1, 3)).toEqual(['copy-cut 3 100 ms 900 ms', 'all 1 5000 ms 5000 ms'])
  expect(lines.at(-1)).toMatch(/^ok/)
})

test('a failure names its seed', () => {
  const lines = describeVolume({ ...REPORT, ok: false, kills: [], problem: 'block 3' })
  expect(lines.at(-1)).toBe('FAILED with --seed 7: block 3')
})
