import { type Component, defineComponent } from '@mycelium/component'
import { VMS_PREFIX } from '@mycelium/vms'
import { addNetwork } from './cli.ts'
import { NETWORK_COMMANDS } from './commands.ts'

/** Gives guests their `.internal` names and private networks. It runs while there is a VM. */
export const networksComponent: Component = defineComponent({
  name: 'networks',
  needs: ['state', 'vms'],
  records: VMS_PREFIX,
  commands: NETWORK_COMMANDS,
  cli: addNetwork,
  load: async () => (await import('./running.ts')).createNetworks,
})
