import { ConflictError, type NodeContext, NotReadyError } from '@mycelium/component'

interface Row {
  readonly name: string
  readonly state: string
}

/**
 * Answers the commands about VMs from a table, and starts no guest. A VM with the name `large` fits
 * nowhere, and one with the name `refused` cannot be created.
 */
export class VmTable {
  readonly rows = new Map<string, Row>()

  readonly call = (async (command: string, input: Row) => {
    const { name } = input
    switch (command) {
      case 'vm.list':
        return { vms: [...this.rows.values()] }
      case 'vm.plan':
        return { unmet: [], lacks: name === 'large' ? ['no node has the memory'] : [] }
      case 'vm.create': {
        if (name === 'refused') throw new NotReadyError('there is no gateway')
        const vm = { ...input, state: 'running', address: '10.77.0.2' }
        this.rows.set(name, vm)
        return { vm }
      }
      case 'vm.change':
        return { vm: Object.assign(this.rows.get(name) ?? {}, input) }
      case 'vm.stop':
        this.rows.set(name, { ...this.rows.get(name), name, state: 'stopped' })
        return {}
      case 'vm.delete':
        if (this.rows.get(name)?.state !== 'stopped') throw new ConflictError(`${name} runs`)
        this.rows.delete(name)
        return {}
      default:
        throw new Error(`there is no command ${command}`)
    }
  }) as NodeContext['call']
}
