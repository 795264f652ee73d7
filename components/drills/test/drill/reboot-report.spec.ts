import { expect, test } from 'vitest'
import { describeReboots } from '../../src/drill/reboot-report.ts'

test('each failure is compared with an ordinary boot, unless the guest kept running', () => {
  const kills = [
    { how: 'cut', leaseMs: 3_000, qemuMs: 200, commitMs: 12_000 },
    { how: 'daemon', leaseMs: null, qemuMs: null, commitMs: null },
  ] as const
  const counts = { acknowledged: 50, missing: 0, secondCopies: 0 }
  const report = { ok: true, accel: 'tcg', bootMs: 8_000, kills, ...counts, failures: [] }
  expect(describeReboots(report)).toEqual([
    'ordinary boot (tcg): first commit after 8000 ms',
    expect.stringMatching(/^cut: lease over after 3000 ms; .* 1\.50 times an ordinary boot$/),
    'daemon: the guest and its connection went on',
    '50 rows committed, 0 missing',
    expect.stringMatching(/^ok: /),
  ])
})
