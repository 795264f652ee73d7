import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { createSystemClock } from '@mycelium/interface/system'
import { expect, it, onTestFinished } from 'vitest'
import type { VmManager } from '../../../src/component/vm-manager.ts'
import { IdleDisks } from '../../../src/component/disks/idle-disks.ts'
import { copyNameOf, LocalCopy } from '../../../src/component/snapshots/local-copies.ts'
import type { CopyRequest } from '../../../src/host-protocol/snapshot-requests.ts'
import { someVm } from '../../some-vm.ts'

const vm = someVm({ isStopped: true, isFilling: true, disk: { bytes: 2 ** 20 } })

/** Returns the way to the copy of the disk, as a daemon that has just started serves it. */
function startDaemon(folder: string) {
  const idleDisks = new IdleDisks(createSystemClock(), folder, () => true)
  onTestFinished(() => idleDisks[Symbol.asyncDispose]())
  const vms = {
    idleDisks,
    definitions: { find: async () => vm },
    leases: { view: async () => ({}) },
    hosts: { isHosting: () => false },
  }
  const copy = new LocalCopy(vms as unknown as VmManager, vm.hosts[0]!, copyNameOf(vm))
  const ask = (value: CopyRequest, bytes = new Uint8Array()) =>
    copy.perform({ value, bytes }, new AbortController().signal)
  return { ask, stop: () => idleDisks[Symbol.asyncDispose]() }
}

it('resumes a copy that an earlier daemon has begun to fill, but no missing one', async () => {
  const folder = mkdtempSync(join(tmpdir(), 'copies-'))
  onTestFinished(() => rmSync(folder, { recursive: true }))
  const data = new Uint8Array(4_096).fill(7)
  const first = startDaemon(folder)
  await expect(first.ask({ type: 'resume' })).rejects.toThrow('it has no copy')
  await first.ask({ type: 'erase' })
  await first.ask({ type: 'fill', request: { type: 'write', offset: 0 } }, data)
  await first.ask({ type: 'fill', request: { type: 'flush' } })
  await first.stop()
  const { ask } = startDaemon(folder)
  await ask({ type: 'resume' })
  const { bytes } = await ask({ type: 'fill', request: { type: 'read', offset: 0, length: 4_096 } })
  expect(Uint8Array.from(bytes!)).toEqual(data)
  await ask({ type: 'finish' })
})
