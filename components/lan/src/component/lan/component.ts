import { clientOf, type Component, defineComponent } from '@mycelium/component'
import { NODE_LINKS_SERVICE } from '@mycelium/rhizomorph/component'
import { PRIMARY_SERVICE } from '@mycelium/spores/component'
import { VMS_VIEW_SERVICE } from '../vms-view.ts'
import { addLan } from './cli.ts'
import { LAN_COMMANDS, LAN_KEY } from './commands.ts'

/** The LAN component, which gives VMs virtual IPs and mDNS names. Its released name is `house`. */
export const lan: Component = defineComponent({
  name: 'house',
  needs: [NODE_LINKS_SERVICE, PRIMARY_SERVICE, VMS_VIEW_SERVICE],
  records: LAN_KEY,
  commands: LAN_COMMANDS,
  cli: addLan,
  offer: {
    name: 'dhcp',
    description: "get the addresses of published projects from the LAN's DHCP server",
    question: "Give each deployed project its own address from the LAN's DHCP server?",
    accept: async (init) => {
      await clientOf(LAN_COMMANDS)('house.range', { range: 'dhcp' }, init)
      return "Projects that publish ports get their addresses from the LAN's DHCP server."
    },
  },
  words: {
    history: {
      'address answers again': ({ address = '', vm, self, waitedMs }) => ({
        type: 'address.answers',
        subject: vm ?? address,
        occurrence: address,
        waitedMs: Number(waitedMs),
        message: `The address ${address}${vm ? ` of ${vm}` : ''} answers again, on ${self}.`,
      }),
    },
    sentences: {
      'address is held here': ({ address }) => `this machine now holds ${address} on the LAN`,
      'address has changed': ({ name, before, address }) =>
        `the DHCP server has changed the address of ${name} from ${before} to ${address}`,
      'address is taken': ({ address, by }) =>
        `the virtual IP ${address} cannot be used: ${by} has it`,
    },
  },
  loadPeers: async () => [(await import('./splice-tables.ts')).SPLICE_TABLES],
  load: async () => (await import('./running.ts')).createLan,
})
