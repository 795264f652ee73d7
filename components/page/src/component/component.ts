import { ACCESS_SERVICE } from '@mycelium/access/component'
import {
  type Component,
  defineComponent,
  REMOTE_COMMANDS_SERVICE,
  STATE_SERVICE,
} from '@mycelium/component'
import { NETWORK_ADDRESS_SERVICE } from '@mycelium/lan'
import { PAGE_KEY } from '../constants.ts'
import { addPage, PAGE_OFFER } from './cli.ts'
import { PAGE_COMMANDS } from './commands.ts'
import { PAGE_SHAPE } from './settings.ts'

/** The component that serves the web page on full nodes. */
export const pageComponent: Component = defineComponent({
  name: 'page',
  needs: [STATE_SERVICE, ACCESS_SERVICE, NETWORK_ADDRESS_SERVICE, REMOTE_COMMANDS_SERVICE],
  records: PAGE_KEY,
  acceptsStale: true,
  settings: { shape: PAGE_SHAPE, sharing: 'network' },
  commands: PAGE_COMMANDS,
  cli: addPage,
  offer: PAGE_OFFER,
  load: async () => (await import('./running.ts')).createPage,
})
