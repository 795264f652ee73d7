import { type Component, defineComponent } from '@mycelium/component'

/**
 * The component that provides volumes to Kubernetes. It is idle until another component uses it.
 */
export const csiComponent: Component = defineComponent({
  name: 'csi',
  needs: ['volumes'],
  load: async () => (await import('./running.ts')).createCsi,
})
