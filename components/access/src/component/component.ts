import {
  type Component,
  defineComponent,
  REMOTE_COMMANDS_SERVICE,
  STATE_SERVICE,
} from '@mycelium/component'
import { ACCOUNTS_KEY, CA_KEY } from '../constants.ts'
import { addAccess } from './cli.ts'
import { ACCESS_COMMANDS } from './commands.ts'
import { ACCESS_SERVICE } from './service.ts'
import { ACCESS_SHAPE } from './settings.ts'

/** The component that keeps people, keys and namespaces, and serves commands over HTTPS. */
export const accessComponent: Component = defineComponent({
  name: ACCESS_SERVICE,
  needs: [STATE_SERVICE, REMOTE_COMMANDS_SERVICE],
  records: ACCOUNTS_KEY,
  settings: { shape: ACCESS_SHAPE, sharing: 'network' },
  commands: ACCESS_COMMANDS,
  cli: addAccess,
  secretRecords: [CA_KEY],
  loadSecret: async () => (await import('./secret.ts')).CA_SECRET,
  loadNamespaced: async () => (await import('./namespaced.ts')).NAMESPACED_ACCOUNTS,
  load: async () => (await import('./running.ts')).createAccess,
})
