import { existsSync } from 'node:fs'
import { join } from 'node:path'
import {
  type Component,
  DECLARED_SECRETS_SERVICE,
  defineComponent,
  FORMER_KEY_SERVICE,
  STATE_SERVICE,
} from '@mycelium/component'
import { addReplaceKey } from './cli.ts'
import { NODE_KEY_COMMANDS } from './commands.ts'
import { NODE_KEY, REPLACEMENT_FILE } from './constants.ts'

/**
 * The component that gives a full node a new key, and revokes the old one at the next start. List
 * it before those that `inherit`, so that they learn of the former id before they offer anything.
 */
export const nodeKeyComponent: Component = defineComponent({
  name: NODE_KEY,
  needs: [STATE_SERVICE, FORMER_KEY_SERVICE, DECLARED_SECRETS_SERVICE],
  isWantedAtStart: (_, { dataFolder }) =>
    existsSync(join(dataFolder, 'components', NODE_KEY, REPLACEMENT_FILE)),
  commands: NODE_KEY_COMMANDS,
  cli: addReplaceKey,
  load: async () => (await import('./running.ts')).createNodeKey,
})
