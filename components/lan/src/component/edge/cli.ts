import {
  type AddCommand,
  addNodeOptions,
  addPlaceOptions,
  lazyActions,
  plainCommands,
  yesOption,
} from '@mycelium/component/cli'
import { EDGE_COMMANDS } from './commands.ts'

/** Adds `mycelium edge`. */
export const addEdge: AddCommand = (program, act) => {
  const group = program.command('edge').description('Reach the network through a public machine')
  const load = () => import('./cli-actions.ts')
  const run = lazyActions(act, load)
  const addPlain = plainCommands(group, act, EDGE_COMMANDS)
  addPlain('edge.show', { isDefault: true, loadLines: async () => (await load()).showLines })
  const add = group
    .command('add')
    .description(EDGE_COMMANDS['edge.add'].summary)
    .argument('<address>', 'public IPv4 address of the machine')
  addNodeOptions(add).action(run('add'))
  const remove = group
    .command('remove')
    .description(EDGE_COMMANDS['edge.remove'].summary)
    .addOption(yesOption('do not ask at a terminal'))
  addNodeOptions(remove).action(run('remove'))
  const enable = group
    .command('enable')
    .description('Make this machine the edge of a network')
    .option(
      '--token-file <file>',
      'read the token of edge add from this file; - for standard input',
    )
    .option('--local-address <address>', 'address of this machine that the public one leads to')
  addPlaceOptions(enable).action(run('enable'))
  const disable = group
    .command('disable')
    .description("Delete this edge's key, and give back its ports")
  addPlaceOptions(disable).action(run('disable'))
}
