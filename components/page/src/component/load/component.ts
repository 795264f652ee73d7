import { type Component, defineComponent, STATE_SERVICE } from '@mycelium/component'
import { PAGE_KEY } from '../../constants.ts'
import { LOAD_COMMANDS } from './commands.ts'

/** The component that samples a machine's load while the page is on. It writes nothing. */
export const loadComponent: Component = defineComponent({
  name: 'load',
  needs: [STATE_SERVICE],
  records: PAGE_KEY,
  commands: LOAD_COMMANDS,
  cli: () => {}, // Only the page shows the samples.
  loadPeers: async () => [(await import('./peer-rpc.ts')).LOAD],
  load: async () => (await import('./running.ts')).createLoad,
})
