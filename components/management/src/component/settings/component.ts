import { type Component, CONFIGURATION_SERVICE, defineComponent } from '@mycelium/component'
import { PRIMARY_SERVICE } from '@mycelium/spores/component'
import { MACHINES_SERVICE } from '../machines/service.ts'
import { addSettings } from './cli.ts'
import { type RolloutSummary, rolloutSummary, SETTINGS_COMMANDS } from './commands.ts'
import { SETTINGS_PREFIX } from './constants.ts'

/** The component that keeps the network's settings, and rolls them out one machine at a time. */
export const settingsComponent: Component = defineComponent({
  name: 'settings',
  needs: [PRIMARY_SERVICE, MACHINES_SERVICE, CONFIGURATION_SERVICE],
  records: SETTINGS_PREFIX,
  commands: SETTINGS_COMMANDS,
  cli: addSettings,
  status: {
    fields: { settings: rolloutSummary.optional() },
    lines: ({ settings }: { readonly settings?: RolloutSummary }) => {
      if (settings === undefined) return []
      // A warning gives the cause.
      const { revision, state, message, fix } = settings
      return [['settings', fix === undefined ? message : `revision ${revision} is ${state}`]]
    },
  },
  load: async () => (await import('./running.ts')).createSettings,
})
