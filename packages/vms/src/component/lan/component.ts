import { type Component, defineComponent } from '@mycelium/component'
import { addHouse } from './cli.ts'
import { HOUSE_COMMANDS, HOUSE_KEY } from './commands.ts'

/** The LAN component, which gives VMs virtual IPs and mDNS names. Its released name is `house`. */
export const house: Component = defineComponent({
  name: 'house',
  needs: ['state', 'vms'],
  records: HOUSE_KEY,
  commands: HOUSE_COMMANDS,
  cli: addHouse,
  words: {
    sentences: {
      'address is held here': ({ address }) =>
        `this machine now holds ${address} for VMs on the LAN`,
      'address is taken': ({ address, by }) => `the virtual IP ${address} cannot be used: ${by} has it`,
    },
  },
  load: async () => (await import('./running.ts')).createHouse,
})
