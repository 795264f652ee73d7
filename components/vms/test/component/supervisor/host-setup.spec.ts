import type { NodeId } from '@mycelium/interface'
import { expect, it } from 'vitest'
import { decodeDefinition, encodeDefinition } from '../../../src/component/definition.ts'
import { checkKernelArguments, setupOf } from '../../../src/component/supervisor/host-setup.ts'
import { planSurvival } from '../../../src/component/volume/plan-survival.ts'
import { someVm } from '../../some-vm.ts'

const image = { kernelPath: 'k', initrdPath: 'i', diskPath: 'system', kernelArguments: 'quiet' }
const here = { self: 'a' as NodeId, certificate: '', diskFolder: '/d', ttlMsMin: 0 }
const blank = { folder: '/d/db-0123456789abcdef', sizeBytes: 2 ** 34 }

it.each([
  ['memory', { disk: blank }],
  ['disk', { survive: 'disk' }],
  ['restart', { survive: 'disk', scratch: blank }],
] as const)('with %s, a system disk is not copied to another disk', (kind, wanted) => {
  const wishes = { image: 'x', survive: kind, systemDisk: true, unprotected: 'continue' } as const
  const vm = someVm({ ...planSurvival(wishes, 4_096), version: 4, hasSystemDisk: true })
  expect(decodeDefinition(encodeDefinition(vm))).toEqual(vm)
  const { disk, survive, scratch, systemDiskPath } = setupOf(vm, image, here)
  expect({ disk, survive, scratch, systemDiskPath }).toEqual({
    ...wanted,
    systemDiskPath: 'system',
  })
})

it.each<Record<string, string>>([{ a: 'x'.repeat(2_048) }, { 'a b': '' }])(
  'oversized or invalid boot files are refused (%#)',
  (bootFiles) => {
    expect(() => checkKernelArguments(someVm({ bootFiles }), image)).toThrow('its boot files')
  },
)
