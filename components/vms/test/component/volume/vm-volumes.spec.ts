import { createCrypto, createSigner, networkIdOf } from '@mycelium/identity'
import { createMemoryKeyValueStates } from '@mycelium/interface/testing'
import { createVirtualClock } from '@mycelium/simulator'
import { StorageClosedError, StorageNotFoundError } from '@mycelium/storage'
import type { Volumes, VolumeView } from '@mycelium/storage/component'
import { expect, it, onTestFinished } from 'vitest'
import { type VmDefinition, volumeNameOf } from '../../../src/component/definition.ts'
import { VmStore } from '../../../src/component/store.ts'
import { VmVolumes } from '../../../src/component/volume/vm-volumes.ts'
import { someVm } from '../../some-vm.ts'

const volume = { bytes: 4_096, isEncrypted: false, stage: 'planned' } as const
const planned = someVm({ version: 3, survive: 'disk', volume, isStopped: true })
const used: VmDefinition = { ...planned, volume: { ...volume, stage: 'written' } }
const namesake: VmDefinition = { ...used, id: 'f'.repeat(16) }

/** Replaces the VM by `meanwhile` while its image is fetched, and then fails the image's write. */
async function leftByFailure(meanwhile: readonly VmDefinition[]) {
  const [clock, crypto] = [createVirtualClock(), createCrypto()]
  const group = createMemoryKeyValueStates({ clock })
  onTestFinished(() => group.stop())
  const signer = createSigner(new Uint8Array(32).fill(1))
  await using definitions = new VmStore({
    clock,
    signer,
    state: group.states[0]!,
    logger: { log: () => {} },
    network: networkIdOf(crypto, signer.publicKey),
  })
  for (const vm of meanwhile) await definitions.create(vm)
  const names = new Set(meanwhile.map(volumeNameOf))
  const show: Volumes['show'] = (name) =>
    names.has(name)
      ? Promise.resolve({ state: 'healthy' } as VolumeView)
      : Promise.reject(new StorageNotFoundError(name))
  const volumes: Volumes = {
    show,
    create: ({ name }) => {
      names.add(name)
      return show(name)
    },
    change: () => Promise.resolve(),
    remove: (name) => show(name).then(() => void names.delete(name)),
    attach: () => Promise.reject(new StorageClosedError()),
  }
  const imageOf = () => Promise.resolve({ kernelPath: '', initrdPath: '', kernelArguments: '' })
  const resize = (name: string): Promise<unknown> => show(name)
  const ofVms = new VmVolumes({ volumes, resize, definitions: () => definitions, imageOf })
  await expect(ofVms.prepareNew(planned, {})).rejects.toThrow(StorageClosedError)
  return { vm: await definitions.find(planned.name), volumes: [...names] }
}

it.each([
  ['takes its VM and volume back', [planned], []],
  ['leaves no volume of a VM that was deleted meanwhile', [], []],
  ['spares the disk that another has finished meanwhile', [used], [used]],
  ['spares another VM that has its name by now', [namesake], [namesake]],
])('a creation that fails %s', async (_, meanwhile, left) => {
  expect(await leftByFailure(meanwhile)).toEqual({ vm: left[0], volumes: left.map(volumeNameOf) })
})
