import { type Component, defineComponent } from '@mycelium/component'
import { NODE_LINKS_SERVICE } from '@mycelium/rhizomorph/component'
import { PRIMARY_SERVICE } from '@mycelium/spores/component'
import { NETWORK_ADDRESS_SERVICE } from './service.ts'

/** Lets other components serve at the network's address. It runs while one of them needs it. */
export const networkAddress: Component = defineComponent({
  name: NETWORK_ADDRESS_SERVICE,
  needs: [NODE_LINKS_SERVICE, PRIMARY_SERVICE],
  load: async () => (await import('./running.ts')).createNetworkAddress,
})
