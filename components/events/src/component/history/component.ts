import { type Component, defineComponent } from '@mycelium/component'
import { PRIMARY_SERVICE } from '@mycelium/spores/component'
import { addEvents } from './cli.ts'
import { HISTORY_COMMANDS } from './commands.ts'

/** The component that sends this node's events to the full nodes, which keep them. */
export const historyComponent: Component = defineComponent({
  name: 'events',
  needs: [PRIMARY_SERVICE],
  starts: 'always',
  commands: HISTORY_COMMANDS,
  cli: addEvents,
  loadPeers: async () => [(await import('./peer-rpc.ts')).HISTORY],
  load: async () => (await import('./running.ts')).createHistory,
})
