import { type AddCommand, nodeGroupOf, plainCommands } from '@mycelium/component/cli'
import { NODE_KEY_COMMANDS } from './commands.ts'
import { RESTART } from './constants.ts'

/** Adds `mycelium node replace-key`. */
export const addReplaceKey: AddCommand = (program, act) => {
  const add = plainCommands(nodeGroupOf(program), act, NODE_KEY_COMMANDS)
  add('node.replace-key', {
    sentence: () => 'This node has a new key from its next start, and then revokes the old one.',
    lines: () => [
      '1. On each node that is not full, or it may need a token: mycelium identity rotate',
      `2. Restart this node, which also ends its drain: ${RESTART}`,
      '3. Wait until mycelium overview shows its name again.',
      'If a thief has connected with the old key, replace all secrets after that, even new ones.',
    ],
  })
}
