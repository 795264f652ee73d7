import { expect, it } from 'vitest'
import { VM_COMMANDS } from '../../../src/component/commands.ts'
import { vmCreate } from '../../../src/component/handlers/create.ts'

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
    findHosts: () => [],
  }
  const input = VM_COMMANDS['vm.create'].input.parse({ name: 'db', image: 'redis', network: false })
  await expect(vmCreate(vms as never, input, {})).rejects.toThrow('no reachable node can host')
})
