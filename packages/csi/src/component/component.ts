import { type Component, defineComponent } from '@mycelium/component'
import { VOLUMES_SERVICE } from '@mycelium/storage/component'
import { CSI_SERVICE } from './service.ts'

/**
 * The component that provides volumes to Kubernetes. It is idle until another component uses it.
 */
export const csiComponent: Component = defineComponent({
  name: CSI_SERVICE,
  needs: [VOLUMES_SERVICE],
  load: async () => (await import('./running.ts')).createCsi,
})
