import { type Component, defineComponent, EXIT_NOT_READY } from '@mycelium/component'

/** The pod network component. It is idle until a component that depends on it calls `open`. */
export const cniComponent: Component = defineComponent({
  name: 'cni',
  needs: ['links'],
  words: { exitCodes: { ERR_CNI_SYSTEM: EXIT_NOT_READY } },
  load: async () => (await import('./running.ts')).createCni,
})
