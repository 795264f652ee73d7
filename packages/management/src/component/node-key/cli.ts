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
      '3. Wait until mycelium overview shows its name again. Until then, it reports the secrets',
      '   of the old key as stolen, and backups pause.',
      '4. If the old key was stolen, replace again what you have replaced since, except the',
      "   backups' repository. mycelium secrets does not list those secrets again.",
    ],
  })
}
