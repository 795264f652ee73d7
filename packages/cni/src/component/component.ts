import { type Component, defineComponent, EXIT_NOT_READY, LINKS_SERVICE } from '@mycelium/component'
import { CNI_SERVICE } from './service.ts'

/** The pod network component. It is idle until a component that depends on it calls `open`. */
export const cniComponent: Component = defineComponent({
  name: CNI_SERVICE,
  needs: [LINKS_SERVICE],
  words: { exitCodes: { ERR_CNI_SYSTEM: EXIT_NOT_READY } },
  loadPeers: async () => (await import('./peer-rpc.ts')).PEERS,
  load: async () => (await import('./running.ts')).createCni,
})
