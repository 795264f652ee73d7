import { clientOf, EXIT_OK } from '@mycelium/component'
import {
  type AddCommand,
  addNodeOptions,
  nodeGroupOf,
  type NodeOptions,
  pathsOf,
} from '@mycelium/component/cli'
import { NODE_KEY_COMMANDS } from './commands.ts'
import { RESTART } from './constants.ts'

/** Adds `mycelium node replace-key`. */
export const addReplaceKey: AddCommand = (program, act) => {
  const { summary } = NODE_KEY_COMMANDS['node.replace-key']
  addNodeOptions(nodeGroupOf(program).command('replace-key').description(summary)).action(
    act(async (options: NodeOptions, context) => {
      const init = { paths: pathsOf(options), signal: context.signal }
      const result = await clientOf(NODE_KEY_COMMANDS)('node.replace-key', {}, init)
      context.result('mycelium.node.replace-key/1', result, () => [
        'This node has a new key from its next start, and then revokes the old one. Next:',
        '  1. On each light node and client, which otherwise may need a token: ' +
          'mycelium identity rotate',
        `  2. Restart this node: ${RESTART}`,
      ])
      return EXIT_OK
    }),
  )
}
