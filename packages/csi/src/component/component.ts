import { type Component, defineComponent } from '@mycelium/component'

/** Volumes for Kubernetes, in a node. It does nothing until the component that needs it asks. */
export const csiComponent: Component = defineComponent({
  name: 'csi',
  needs: ['volumes'],
  load: async () => (await import('./running.ts')).createCsi,
})
