import { mkdtemp, readFile, rm, writeFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import type { NodeId } from '@mycelium/interface'
import { expect, onTestFinished, test } from 'vitest'
import { setupOf } from '../../../src/component/host-setup.ts'
import { machineOf } from '../../../src/component/host/guest-role.ts'
import { someVm } from '../../some-vm.ts'

test('a scratch disk keeps what a guest wrote to it on this host before', async () => {
  const diskFolder = await mkdtemp(join(tmpdir(), 'guest-role-'))
  onTestFinished(() => rm(diskFolder, { recursive: true }))
  const volume = { bytes: 8_192, isEncrypted: false, stage: 'written' } as const
  const { hardware: _, ...vm } = someVm({ survive: 'restart', volume })
  const image = { kernelPath: '/kernel', initrdPath: '/initrd', kernelArguments: '' }
  const here = { self: 'a' as NodeId, certificate: '', diskFolder, ttlMsMin: 0 }
  const setup = setupOf(vm, image, here)
  const { localDisks: [scratch] = [] } = await machineOf(setup, '/socket')
  expect(scratch?.isWritable).toBe(true)
  await writeFile(scratch!.path, 'kept')
  await machineOf(setup, '/socket')
  expect(await readFile(scratch!.path, 'latin1')).toBe('kept'.padEnd(volume.bytes, '\0'))
})
