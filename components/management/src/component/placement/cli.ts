import {
  type AddCommand,
  addNodeOptions,
  lazyActions,
  plainCommands,
  yesOption,
} from '@mycelium/component/cli'
import { PLACEMENT_COMMANDS } from './commands.ts'

/** Adds `mycelium capacity` and `rebalance`. */
export const addPlacement: AddCommand = (program, act) => {
  const add = plainCommands(program, act, PLACEMENT_COMMANDS)
  add('placement.capacity', {
    schema: 'mycelium.capacity/1',
    input: () => ({ withUsage: true }),
    lines: ({ lines }) => lines,
  })
  const command = program
    .command('rebalance')
    .description('Move guests and replicas to where their rules want them')
    .option('--load', 'relieve busy machines instead')
    .option('--plan', 'only show the moves')
    .addOption(yesOption())
  addNodeOptions(command).action(lazyActions(act, () => import('./cli-actions.ts'))('rebalance'))
}
