import { type Component, defineComponent } from '@mycelium/component'
import { PRIMARY_SERVICE } from '@mycelium/spores/component'
import { RECEIVERS_PREFIX } from '../../constants.ts'
import { addAlert } from './cli.ts'
import { ALERT_COMMANDS } from './commands.ts'
import { ALERT_SETTINGS } from './settings.ts'

/** The component that sends alerts and heartbeats. It runs while the network has a receiver. */
export const alertsComponent: Component = defineComponent({
  name: 'alerts',
  needs: [PRIMARY_SERVICE],
  records: RECEIVERS_PREFIX,
  acceptsStale: true,
  settings: ALERT_SETTINGS,
  commands: ALERT_COMMANDS,
  cli: addAlert,
  loadSecret: async () => (await import('./secret.ts')).TARGET_SECRET,
  load: async () => (await import('./running.ts')).createAlerts,
})
