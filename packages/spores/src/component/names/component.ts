import { type Component, defineComponent } from '@mycelium/component'
import { PRIMARY_SERVICE } from '../state/service.ts'
import { addNodeSet } from './cli.ts'
import { NAME_COMMANDS } from './commands.ts'
import { NAME_SETTINGS } from './settings.ts'

/** The component that gives each node a unique name, and keeps its labels. */
export const namesComponent: Component = defineComponent({
  name: 'names',
  needs: [PRIMARY_SERVICE],
  starts: 'always',
  settings: NAME_SETTINGS,
  commands: NAME_COMMANDS,
  cli: addNodeSet,
  loadPeers: async () => [(await import('./peer-rpc.ts')).NAME_CLAIMS],
  load: async () => (await import('./running.ts')).createNames,
})
