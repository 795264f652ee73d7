import {
  type AddCommand,
  addNodeOptions,
  addPlaceOptions,
  plainCommands,
  yesOption,
} from '@mycelium/component/cli'
import type { ACTIONS, EdgeOptions } from './cli-actions.ts'
import { EDGE_COMMANDS } from './commands.ts'

/** Adds `mycelium edge`. */
export const addEdge: AddCommand = (program, act) => {
  const group = program.command('edge').description('Reach the network through a public machine')
  const action = (verb: keyof typeof ACTIONS, args: () => readonly string[] = () => []) =>
    act(async (options: EdgeOptions, context) => {
      const { ACTIONS } = await import('./cli-actions.ts')
      return await ACTIONS[verb](options, context, args())
    })
  const addPlain = plainCommands(group, act, EDGE_COMMANDS)
  addPlain('edge.show', {
    isDefault: true,
    loadLines: async () => (await import('./cli-actions.ts')).showLines,
  })
  const add = group
    .command('add')
    .description(EDGE_COMMANDS['edge.add'].summary)
    .argument('<address>', 'public IPv4 address of the machine')
  addNodeOptions(add).action(action('add', () => add.args))
  const remove = group
    .command('remove')
    .description(EDGE_COMMANDS['edge.remove'].summary)
    .addOption(yesOption('do not ask at a terminal'))
  addNodeOptions(remove).action(action('remove'))
  addPlaceOptions(
    group
      .command('enable')
      .description('Make this machine the edge of a network')
      .option(
        '--token-file <file>',
        'read the token of edge add from this file; - for standard input',
      )
      .option('--local-address <address>', 'address of this machine that the public one leads to'),
  ).action(action('enable'))
  addPlaceOptions(
    group.command('disable').description("Delete this edge's key, and give back its ports"),
  ).action(action('disable'))
}
