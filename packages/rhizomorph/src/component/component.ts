import { type Component, defineComponent, EXIT_NOT_READY } from '@mycelium/component'
import { addLinks } from './cli.ts'
import { LINKS_COMMANDS } from './commands.ts'
import { NODE_LINKS_SERVICE } from './service.ts'
import { LINKS_SETTINGS } from './settings.ts'

/** The component that provides multi-link channels to other members. */
export const linksComponent: Component = defineComponent({
  name: NODE_LINKS_SERVICE,
  // Others open channels to this node at any time.
  starts: 'always',
  settings: LINKS_SETTINGS,
  commands: LINKS_COMMANDS,
  cli: addLinks,
  words: {
    exitCodes: {
      ERR_BULK_UNREACHABLE: EXIT_NOT_READY,
      ERR_BULK_REFUSED: EXIT_NOT_READY,
    },
    untold: ['link lost'],
  },
  loadPeers: async () => (await import('./peer-rpc.ts')).PEERS,
  load: async () => (await import('./running.ts')).createLinks,
})
