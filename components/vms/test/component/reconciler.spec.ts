import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { createVirtualClock } from '@mycelium/simulator'
import { expect, it, onTestFinished } from 'vitest'
import type { VmDefinition } from '../../src/component/definition.ts'
import { VmReconciler } from '../../src/component/reconciler.ts'
import { someVm } from '../some-vm.ts'

function createReconciler(all: readonly VmDefinition[], bootOrder: readonly string[] = []) {
  const dataFolder = mkdtempSync(join(tmpdir(), 'reconciler-'))
  onTestFinished(() => rmSync(dataFolder, { recursive: true, maxRetries: 3 }))
  const [wanted, idle] = [new Set<string>(), { reconcile: () => {} }]
  const deps = {
    ...{ clock: createVirtualClock(), logger: { log: () => {} }, paths: { dataFolder } },
    ...{ hosting: {}, links: { standings: [] }, directory: { node: () => undefined } },
    membership: { node: 'a', status: () => ({}) },
    fabric: { peers: [] },
  }
  const parts = {
    bootOrder,
    definitions: { isWhole: true, all },
    keepAlive: { setPartners: () => {} },
    hosts: {
      ...{ vms: [], get: () => undefined, isHosting: (name: string) => wanted.has(name) },
      want: ({ name }: VmDefinition) => wanted.add(name),
    },
    ...{
      grants: idle,
      repair: idle,
      own: idle,
      userData: idle,
      health: { ...idle, isDiskOpen: () => false },
    },
    ...{ idleDisks: { isOpen: () => false }, nodes: { voters: [], authorities: [] } },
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
