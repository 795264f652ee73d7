import { createCrypto, createSigner, networkIdOf } from '@mycelium/identity'
import { hostArchitecture } from '@mycelium/images'
import { createMemoryKeyValueStates } from '@mycelium/interface/testing'
import { createVirtualClock } from '@mycelium/simulator'
import { expect, it } from 'vitest'
import { VM_COMMANDS } from '../../../src/component/commands.ts'
import type { VmDefinition } from '../../../src/component/definition.ts'
import { defineVm, vmCreate } from '../../../src/component/handlers/create.ts'
import type { HostsOptions } from '../../../src/component/placement/placement.ts'
import { VmStore } from '../../../src/component/store.ts'
import { someVm } from '../../some-vm.ts'

it('a new VM cannot take a reserved name, but the guest of an existing project can', async () => {
  const vms = { leases: { view: () => Promise.reject(new Error('it has passed the check')) } }
  const create = (given: object) =>
    vmCreate(vms as never, VM_COMMANDS['vm.create'].input.parse({ image: 'redis', ...given }), {})
  await expect(create({ name: 'wpad' })).rejects.toThrow('the name wpad is reserved')
  await expect(create({ name: 'wpad-2' })).rejects.toThrow('passed the check')
  await expect(create({ name: 'wpad', belongsTo: 'project' })).rejects.toThrow('passed the check')
})

it('refuses a VM for which there is no room before it builds the image', async () => {
  const vms = {
    leases: { view: () => ({}) },
    definitions: { find: () => {} },
    images: { findMade: () => {}, find: () => Promise.reject(new Error('it builds the image')) },
    nodes: { findHosts: () => [] },
    formats: {},
  }
  const input = VM_COMMANDS['vm.create'].input.parse({ name: 'db', image: 'redis', network: false })
  await expect(vmCreate(vms as never, input, {})).rejects.toThrow('no reachable node can host')
})

it('without a gateway, says how to start one, also on a node that runs as a service', async () => {
  const abilities = { architecture: hostArchitecture(), machineTypes: ['pc-q35-7.2', 'virt-7.2'] }
  const host = { abilities, freeMebibytes: 4_096, vms: 0, rivals: 0, isGateway: false, cores: 4 }
  const vms = {
    leases: { view: () => ({ view: { epoch: 0n } }) },
    definitions: { find: () => {}, all: [] },
    nodes: { findHosts: () => [{ ...host, node: someVm().hosts[0] }], findGateways: () => [] },
    formats: {},
  }
  const input = VM_COMMANDS['vm.create'].input.parse({ name: 'db', image: 'redis', backups: 0 })
  const image = { ref: someVm().image, memoryMebibytesMin: 0, kernelArguments: '' }
  await expect(defineVm(vms as never, input, { find: async () => image as never })).rejects.toThrow(
    /up --gateway .*--systemd/,
  )
})

it('gives the last room of a host to only one of the VMs that are created at once', async () => {
  const clock = createVirtualClock()
  await using group = createMemoryKeyValueStates({ clock })
  const signer = createSigner(new Uint8Array(32))
  const network = networkIdOf(createCrypto(), signer.publicKey)
  const abilities = { architecture: hostArchitecture(), machineTypes: ['pc-q35-7.2', 'virt-7.2'] }
  // Each host has room for one guest, and no node's cache has any VM yet.
  const findHosts = (_: unknown, { all = [] }: HostsOptions) =>
    [...someVm().hosts].slice(0, 2).map((node) => {
      const freeMebibytes = all.some(({ hosts }) => hosts.includes(node)) ? 0 : 4_096
      return { node, abilities, freeMebibytes, vms: 0, rivals: 0, isGateway: false, cores: 4 }
    })
  const same = (vm: VmDefinition): VmDefinition => vm
  const image = { ref: someVm().image, memoryMebibytesMin: 0, kernelArguments: '' }
  const outcomes = Promise.allSettled(
    group.states.map(async (state, at) => {
      await using definitions = new VmStore({ clock, state, network, signer, logger: console })
      const vms = {
        ...{ definitions, nodes: { findHosts }, formats: { withNewDevices: same } },
        ...{ userData: { sealed: same } },
        leases: { view: () => ({ view: { epoch: 0n } }) },
        placement: { isReadByAll: () => true, checkReaders: () => {} },
      }
      const given = { name: `db-${at}`, image: 'redis', network: false, backups: 0 }
      const input = VM_COMMANDS['vm.create'].input.parse(given)
      return (await defineVm(vms as never, input, { find: async () => image as never })).hosts
    }),
  )
  await clock.advance(60_000)
  const said = (await outcomes).map((one) => String('value' in one ? one.value : one.reason))
  expect(said.filter((one) => !/needs \d+ MiB/.test(one)).sort()).toEqual(
    someVm().hosts.slice(0, 2),
  )
  expect(said).toHaveLength(3)
})
