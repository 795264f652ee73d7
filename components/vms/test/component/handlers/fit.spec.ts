import { ownLoaderArguments } from '@mycelium/images'
import { expect, it } from 'vitest'
import { VM_COMMANDS } from '../../../src/component/commands.ts'
import { unmetOfExisting, unmetOfNew } from '../../../src/component/handlers/fit.ts'
import { someVm } from '../../some-vm.ts'

const WINDOWS = VM_COMMANDS['vm.create'].input.parse({
  ...{ name: 'desk', image: 'windows-11' },
  ...{ tpm: true, secureBoot: true },
})
const placement = { isReadByAll: () => true, hosts: () => [] }

it.for([
  ['uefi', true, [undefined, 'no swtpm'], []],
  ['uefi', true, ['no swtpm'], ['tpm']],
  ['uefi', false, [undefined], ['tpm', 'secureBoot']],
  ['bios', true, [undefined], ['tpm', 'secureBoot']],
] as const)(
  'Windows 11 with %s, current nodes %s and the hosts %j lacks %j',
  async ([firmware, mayHaveExtras, reasons, lacking]) => {
    const nodes = { findHosts: () => reasons.map((unfit) => ({ unfit })) }
    const vms = { placement, nodes, formats: { mayHaveExtras } }
    const kernelArguments = ownLoaderArguments({ firmware, medium: 'cdrom' })
    const image = { ref: someVm().image, kernelArguments, memoryMebibytesMin: 0 }
    const unmet = await unmetOfNew(vms as never, WINDOWS, {
      image,
      place: () => expect.unreachable(),
    })
    expect(unmet.map(({ setting }) => setting)).toEqual(lacking)
  },
)

it('a manifest for Windows 11 still deploys over the VM that a release has made', async () => {
  const unmetOf = (vm: object) => unmetOfExisting({ placement } as never, WINDOWS, someVm(vm))
  expect((await unmetOf({})).map(({ why }) => why)).toEqual([
    expect.stringMatching(/^the TPM: ignored, because it cannot be added/),
    expect.stringMatching(/^Secure Boot: ignored, because it cannot be added/),
  ])
  expect(await unmetOf({ tpm: true, firmwareImage: someVm().image })).toEqual([])
})
