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
