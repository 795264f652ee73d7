import type { NodeId } from '@mycelium/interface'
import { expect, it } from 'vitest'
import { planRenewal, type RenewedHost, type RenewedVm } from '../../src/core/plan-renewal.ts'

const [a, b, c] = ['a', 'b', 'c'] as [NodeId, NodeId, NodeId]
const WELL = { process: 'current', isStandby: true, isInSync: true, mayRun: true } as const

/** Plans for a guest that runs on `a`, and that has got the additional standby `c`. */
function plan(changes: Record<string, Partial<RenewedHost>>, more: Partial<RenewedVm> = {}) {
  const hosts = [a, b, c].map((node) => ({ node, ...WELL, isDrained: false, ...changes[node] }))
  const vm = { name: 'db', backups: 1, isStopped: false, isChanging: false, hostCount: 2 }
  const renewal = { home: a, hasExtraHost: true }
  return planRenewal({ ...vm, active: a, hosts, renewal, ...more }, false)
}

it('ends no old standby while no other one is in sync', () => {
  const late = { process: 'old', isInSync: false } as const
  expect(plan({ b: late, c: late })).toEqual({ type: 'wait', waitsFor: 'db to be in sync on c' })
})

it('keeps the additional standby until the former one is in sync, also when it gives up', () => {
  const step = plan({ a: { process: 'old' }, b: { isInSync: false } }, { moveFailure: 'busy' })
  expect(step).toEqual({ type: 'wait', waitsFor: 'db to be in sync on b' })
})

it.each<[string, Partial<RenewedHost>]>([
  ['is unreachable', { process: 'absent', isInSync: false }],
  ['fails to start', { failure: 'the disk is full', isInSync: false }],
])('keeps the additional standby in place of one that %s', (_, change) => {
  expect(plan({ b: change })).toMatchObject({ type: 'finish', hosts: [a, c] })
})

it('does not move the guest to a drained machine, nor remove that', () => {
  const drained = { b: { isDrained: true } }
  expect(plan({ ...drained, a: { process: 'old' } }, { backups: 0 })).toMatchObject({ to: c })
  expect(plan(drained, { hostCount: 3 })).toMatchObject({ type: 'finish', hosts: [a, b, c] })
})
