import { type Component, defineComponent, EXIT_NOT_READY } from '@mycelium/component'

/** The network of pods, in a node. It does nothing until the component that needs it opens it. */
export const cniComponent: Component = defineComponent({
  name: 'cni',
  needs: ['links'],
  words: { exitCodes: { ERR_CNI_SYSTEM: EXIT_NOT_READY } },
  load: async () => (await import('./running.ts')).createCni,
})
