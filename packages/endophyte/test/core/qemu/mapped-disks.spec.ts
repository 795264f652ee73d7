import { expect, test } from 'vitest'
import { emulatedPlatform } from '../../../src/core/probe/host-abilities.ts'
import { buildQemuArguments } from '../../../src/core/qemu/qemu-command.ts'
import type { QemuMachine } from '../../../src/core/qemu/qemu-machine.ts'

const MEBIBYTE = 2 ** 20
const machine: QemuMachine = {
  ...emulatedPlatform('x86_64').hardware,
  accelerator: 'tcg',
  deviceVersion: 2,
  memoryBytes: 256 * MEBIBYTE,
  vcpus: 1,
  kernelArguments: '',
  deviceArguments: [],
  localDisks: [{ path: 'other' }, { path: 'system', mappedBytes: 4 * MEBIBYTE }],
}

test.for(['run', 'wait', 'try'] as const)('the role %s maps it shared and read-only', (role) => {
  const line = buildQemuArguments(machine, role).join(' ')
  expect(line).toContain(`,nvdimm=on `)
  expect(line).toContain(` -m 256M,slots=1,maxmem=${260 * MEBIBYTE}B `)
  expect(line).toContain(`mem-path=/proc/self/fd/14,size=${4 * MEBIBYTE},share=on,readonly=on `)
  expect(line).toContain(' virtio-blk-pci,drive=local1 ')
})

test.for<[string, Partial<QemuMachine>]>([
  ['the former devices', { deviceVersion: 1 }],
  ['arm64', emulatedPlatform('aarch64').hardware],
  ["an earlier release's system", { localDisks: [{ path: 'system', mappedBytes: 5 * MEBIBYTE }] }],
])('the machine stays as it was with %s', ([, change]) => {
  const changed = { ...machine, ...change }
  const localDisks = changed.localDisks?.map(() => ({ path: 'plain' })) ?? []
  expect(buildQemuArguments(changed, 'run')).toEqual(
    buildQemuArguments({ ...changed, localDisks }, 'run'),
  )
})
