import { type Component, defineComponent } from '@mycelium/component'
import { NODE_LINKS_SERVICE } from '@mycelium/rhizomorph/component'
import { PRIMARY_SERVICE } from '@mycelium/spores/component'
import { LAN_MACS_PREFIX } from '../../constants.ts'
import { VMS_VIEW_SERVICE } from '../vms-view.ts'

/** Lets gateways hold the cards that VMs have on the LAN. It runs while a VM has one. */
export const lanDevices: Component = defineComponent({
  name: 'lan-devices',
  needs: [NODE_LINKS_SERVICE, PRIMARY_SERVICE, VMS_VIEW_SERVICE],
  records: LAN_MACS_PREFIX,
  words: {
    sentences: {
      'LAN card is held here': ({ vm }) => `this machine now holds the card of ${vm} on the LAN`,
    },
  },
  load: async () => (await import('./running.ts')).createLanDevices,
})
