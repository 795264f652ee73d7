import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { createVirtualClock } from '@mycelium/simulator'
import { expect, it, onTestFinished } from 'vitest'
import type { VmDefinition } from '../../../src/component/definition.ts'
import { VmReconciler } from '../../../src/component/manager/vm-reconciler.ts'
import { someVm } from '../../some-vm.ts'

it('starts no host for a test copy that was running before this daemon', () => {
  const dataFolder = mkdtempSync(join(tmpdir(), 'reconciler-'))
  onTestFinished(() => rmSync(dataFolder, { recursive: true, maxRetries: 3 }))
  const [wanted, idle] = [new Set<string>(), { reconcile: () => {} }]
  const all = [someVm(), someVm({ name: 'backup-test-0000dead', id: 'former' })]
  const deps = {
    ...{ clock: createVirtualClock(), logger: { log: () => {} }, paths: { dataFolder } },
    ...{ hosting: {}, links: { standings: [] }, directory: { node: () => undefined } },
    membership: { node: 'a', status: () => ({}) },
    fabric: { peers: [] },
  }
  const parts = {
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
  const reconciler = new VmReconciler(deps as never, parts as never)
  reconciler.reconcile()
  all.push(someVm({ name: 'backup-test-0000beef', id: 'new' }))
  reconciler.reconcile()
  expect([...wanted]).toEqual(['db', 'backup-test-0000beef'])
})
