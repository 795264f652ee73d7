import { existsSync } from 'node:fs'
import { join } from 'node:path'
import {
  type Component,
  defineComponent,
  LINKS_SERVICE,
  LOADER_SERVICE,
  PROGRAM_SERVICE,
  SUPPLIER_HOOK,
} from '@mycelium/component'
import { PRIMARY_SERVICE } from '@mycelium/spores/component'
import { addComponents } from './cli.ts'
import { COMPONENT_COMMANDS } from './commands.ts'
import { COMPONENTS_PREFIX, SUPPLIER } from './constants.ts'

/** The component that fetches, verifies and loads the signed components of others. */
export const networkComponentsComponent: Component = defineComponent({
  name: SUPPLIER,
  startsFor: [SUPPLIER_HOOK],
  needs: [PRIMARY_SERVICE, LINKS_SERVICE, LOADER_SERVICE, PROGRAM_SERVICE],
  records: COMPONENTS_PREFIX,
  // The last component may have been removed while this node was off.
  isWantedAtStart: (_, { dataFolder }) =>
    existsSync(join(dataFolder, 'components', SUPPLIER, 'archives')),
  commands: COMPONENT_COMMANDS,
  cli: addComponents,
  loadPeers: async () => [
    (await import('./peer-rpc.ts')).TRIALS,
    (await import('../archive-exchange.ts')).archiveChannelsOf('component'),
  ],
  load: async () => (await import('./running.ts')).createNetworkComponents,
})
