import { type Component, defineComponent } from '@mycelium/component'
import { PRIMARY_SERVICE } from '../state/service.ts'
import { SITE_SETTINGS } from './settings.ts'

/** The component that finds the site of each machine. */
export const sitesComponent: Component = defineComponent({
  name: 'sites',
  needs: [PRIMARY_SERVICE],
  starts: 'always',
  settings: { shape: SITE_SETTINGS, sharing: 'network' },
  load: async () => (await import('./running.ts')).createSites,
})
