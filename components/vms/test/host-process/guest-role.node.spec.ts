import { mkdtemp, readFile, rm, writeFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import type { LocalDisk, MemoryDisk } from '@mycelium/endophyte'
import type { NodeId } from '@mycelium/interface'
import { expect, onTestFinished, test } from 'vitest'
import { setupOf } from '../../src/component/supervisor/host-setup.ts'
import { machineOf } from '../../src/host-process/guest-role.ts'
import { someVm } from '../some-vm.ts'

const image = { kernelPath: '/kernel', initrdPath: '/initrd', kernelArguments: '' }
const host = { self: 'a' as NodeId, certificate: '', ttlMsMin: 0 }

test('a scratch disk keeps what a guest wrote to it on this host before', async () => {
  const diskFolder = await mkdtemp(join(tmpdir(), 'guest-role-'))
  onTestFinished(() => rm(diskFolder, { recursive: true }))
  const volume = { bytes: 8_192, isEncrypted: false, stage: 'written' } as const
  const { hardware: _, ...vm } = someVm({ survive: 'restart', volume })
  const setup = setupOf(vm, image, { ...host, diskFolder })
  const [scratch] = (await machineOf(setup, '/socket', () => ({}))).localDisks as LocalDisk[]
  expect(scratch?.isWritable).toBe(true)
  await writeFile(scratch!.path, 'kept')
  await machineOf(setup, '/socket', () => ({}))
  expect(await readFile(scratch!.path, 'latin1')).toBe('kept'.padEnd(volume.bytes, '\0'))
})

test.each(['virtio', 'sata'] as const)(
  'a cloud image on %s gets a seed and DHCP',
  async (diskBus) => {
    const network = { mac: '52:54:0a:4d:00:09', address: '10.77.0.9/24', router: '10.77.0.1' }
    const fields = { network, diskBus, cloudInit: '#!/bin/sh', isIsolated: true }
    const { hardware: _, ...vm } = someVm({ firmware: 'bios', ...fields })
    const setup = setupOf(vm, image, { ...host, diskFolder: '/' })
    const { localDisks, networkCard } = await machineOf(setup, '/socket', () => ({}))
    const [{ content, isCdrom }] = localDisks as [MemoryDisk]
    expect(Buffer.from(content).toString()).toMatch(/"instance-id":"db-52540a4d0009".*#!\/bin\/sh/s)
    expect(isCdrom).toBe(diskBus === 'sata')
    expect(setup.dhcp).toMatchObject({ hostName: 'db', isIsolated: true })
    expect(networkCard?.answer).toBeDefined()
  },
)
