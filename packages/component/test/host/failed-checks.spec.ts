import { expect, it } from 'vitest'
import { FailedChecks, FAILING_MS_MIN } from '../../src/host/failed-checks.ts'

it('a check is a fault once it has failed for long enough without a break', () => {
  const checks = new FailedChecks()
  const at = (now: number, ok = false) =>
    checks.faultsOf([{ name: 'etcd', ok, message: 'the port is taken. To do: free it' }], now)
  expect([at(0), at(1, true), at(2), at(FAILING_MS_MIN + 1)].flat()).toEqual([])
  expect(at(FAILING_MS_MIN + 2)).toEqual([
    { name: 'check-failed', message: 'etcd: the port is taken', fix: 'free it' },
  ])
})
