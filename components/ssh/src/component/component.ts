import { ACCESS_SERVICE } from '@mycelium/access/component'
import {
  type Component,
  defineComponent,
  REMOTE_COMMANDS_SERVICE,
  STATE_SERVICE,
} from '@mycelium/component'
import { NETWORK_ADDRESS_SERVICE } from '@mycelium/lan'
import { SSH_KEY } from '../constants.ts'
import { addSsh } from './cli.ts'
import { SSH_COMMANDS } from './commands.ts'
import { SSH_SHAPE } from './settings.ts'

/** The component that serves SSH on full nodes. */
export const sshComponent: Component = defineComponent({
  name: 'ssh',
  needs: [STATE_SERVICE, ACCESS_SERVICE, NETWORK_ADDRESS_SERVICE, REMOTE_COMMANDS_SERVICE],
  records: SSH_KEY,
  settings: { shape: SSH_SHAPE, sharing: 'network' },
  commands: SSH_COMMANDS,
  cli: addSsh,
  load: async () => (await import('./running.ts')).createSsh,
})
