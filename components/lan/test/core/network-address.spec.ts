import { expect, it } from 'vitest'
import { reallocated, usableSlot, yieldsTo } from '../../src/core/network-address.ts'
import { type LanPlan, withPublication } from '../../src/core/plan.ts'

const planOf = (count: number): LanPlan => ({
  range: { first: 0x0a_00_00_01, last: 0x0a_00_00_00 + count },
  publications: [],
})
const at = (slot: string, ...taken: string[]) => ({ slot, taken })

function publish(plan: LanPlan, vm: string, lastResort?: string): LanPlan {
  const ports = [{ protocol: 'tcp', own: 80, guest: 80, count: 1 }] as const
  const after = withPublication(plan, { vm, id: vm, isShared: false, ports }, new Map(), lastResort)
  return 'problem' in after ? expect.unreachable(after.problem) : after
}

it('takes the last address, and keeps it while the setting allows', () => {
  expect(reallocated(planOf(3), undefined)).toEqual(at('10.0.0.3'))
  expect(reallocated(planOf(9), at('10.0.0.3'))).toBeUndefined()
  expect(reallocated(planOf(2), at('10.0.0.3'))).toEqual(at('10.0.0.2'))
  expect(reallocated({ ...planOf(3), isDhcp: true }, at('10.0.0.3'))).toEqual(at('dhcp/_network'))
  expect(usableSlot({ publications: [] }, at('10.0.0.3'))).toBeUndefined()
})

it('loses its address to a VM only if no other is free', () => {
  const one = publish(planOf(2), 'a', '10.0.0.1')
  expect(usableSlot(one, at('10.0.0.1'))).toBe('10.0.0.1')
  const two = publish(one, 'b', '10.0.0.1')
  expect(usableSlot(two, at('10.0.0.1'))).toBeUndefined()
  expect(reallocated(two, at('10.0.0.1'))).toBeUndefined()
})

it('moves when a release that does not know of it gives its address to a VM', () => {
  expect(reallocated(publish(planOf(3), 'a'), at('10.0.0.1'))).toEqual(at('10.0.0.3'))
})

it('tries each address once while other devices have them', () => {
  const second = reallocated(planOf(2), at('10.0.0.2'), '10.0.0.2')
  expect(second).toEqual(at('10.0.0.1', '10.0.0.2'))
  expect(reallocated(planOf(2), second, '10.0.0.1')).toBeUndefined()
})

it('leaves an address to a node that reaches more VMs, or else is not drained', () => {
  const bestFirst = [0, 1].flatMap((unreached) =>
    [false, true].map((isDrained) => ({ unreached, isDrained })),
  )
  for (const [rank, own] of bestFirst.entries())
    expect(bestFirst.filter((other) => yieldsTo(own, other))).toEqual(bestFirst.slice(0, rank))
})

it("keeps the network's address and that of the VPN apart", () => {
  const plan = { range: { first: 1, last: 2 }, publications: [], avoided: '0.0.0.2' }
  expect(reallocated(plan, { slot: '0.0.0.2', taken: [] })?.slot).toBe('0.0.0.1')
})
