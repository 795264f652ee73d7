import { existsSync } from 'node:fs'
import { join } from 'node:path'
import {
  type Component,
  defineComponent,
  implement,
  STANDALONE_HOOK,
  STATE_SERVICE,
} from '@mycelium/component'
import { NODE_LINKS_SERVICE } from '@mycelium/rhizomorph/component'
import { VMS_VIEW_SERVICE } from '../vms-view.ts'
import { addEdge } from './cli.ts'
import { CACHE_FILE, EDGE_COMMANDS, EDGE_KEY } from './commands.ts'

/** The component for the edge, a machine with a public address that relays and forwards. */
export const edge: Component = defineComponent({
  name: 'edge',
  needs: [NODE_LINKS_SERVICE, STATE_SERVICE, VMS_VIEW_SERVICE],
  records: EDGE_KEY,
  isWantedAtStart: (_, paths) => existsSync(join(paths.dataFolder, 'components/edge', CACHE_FILE)),
  commands: EDGE_COMMANDS,
  cli: addEdge,
  words: {
    sentences: {
      'edge started': ({ address }) => `the edge runs at ${address}`,
      'edge connected': () => 'the edge is connected',
      'edge disconnected': ({ why }) => `the edge has disconnected: ${why}`,
    },
  },
  loadSecret: async () => (await import('./secret.ts')).EDGE_ACCESS,
  hooks: [
    implement(STANDALONE_HOOK, async (paths) =>
      (await import('./standalone.ts')).standaloneEdge(paths),
    ),
  ],
  load: async () => (await import('./running.ts')).createEdge,
})
