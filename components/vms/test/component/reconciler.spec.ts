import { expect, it } from 'vitest'
import type { VmDefinition } from '../../src/component/definition.ts'
import { VmReconciler } from '../../src/component/reconciler.ts'
import { someVm } from '../some-vm.ts'

function createReconciler(all: readonly VmDefinition[], bootOrder: readonly string[] = []) {
  const [wanted, idle] = [new Set<string>(), { reconcile: () => {} }]
  const deps = { hosting: { advertise: () => {} }, membership: { node: 'a' } }
  const parts = {
    bootOrder,
    definitions: { isWhole: true, all },
    supervisor: {
      ...idle,
      hosts: {
        byVm: new Map(),
        get: () => undefined,
        isHosting: (name: string) => wanted.has(name),
      },
      ensureHosts: (vms: VmDefinition[]) => vms.forEach(({ name }) => wanted.add(name)),
    },
    health: { ...idle, copies: { isOpen: () => false } },
    idleDisks: { isOpen: () => false },
    ...{ repair: idle, gateway: idle, userData: idle, sweeper: idle, nodes: {} },
  }
  return { wanted, reconciler: new VmReconciler(deps as never, parts as never) }
}

it("starts the hosts in the owner's order", () => {
  const all = ['a', 'b', 'c', 'd'].map((name) => someVm({ name }))
  const { wanted, reconciler } = createReconciler(all, ['d', 'removed', 'b'])
  reconciler.reconcile()
  expect([...wanted]).toEqual(['d', 'b', 'a', 'c'])
})

it('starts no host for a test copy that was running before this daemon', () => {
  const all = [someVm(), someVm({ name: 'backup-test-0000dead', id: 'former' })]
  const { wanted, reconciler } = createReconciler(all)
  reconciler.reconcile()
  all.push(someVm({ name: 'backup-test-0000beef', id: 'new' }))
  reconciler.reconcile()
  expect([...wanted]).toEqual(['db', 'backup-test-0000beef'])
})
