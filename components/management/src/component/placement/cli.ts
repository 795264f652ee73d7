import { type AddCommand, addNodeOptions, plainCommands, yesOption } from '@mycelium/component/cli'
import type { RebalanceOptions } from './cli-actions.ts'
import { PLACEMENT_COMMANDS } from './commands.ts'

/** Adds `mycelium capacity` and `rebalance`. */
export const addPlacement: AddCommand = (program, act) => {
  plainCommands(
    program,
    act,
    PLACEMENT_COMMANDS,
  )('placement.capacity', {
    schema: 'mycelium.capacity/1',
    input: () => ({ withUsage: true }),
    lines: ({ lines }) => lines,
  })
  addNodeOptions(
    program
      .command('rebalance')
      .description('Move guests and replicas to where their rules want them')
      .option('--load', 'relieve busy machines instead')
      .option('--plan', 'only show the moves')
      .addOption(yesOption()),
  ).action(
    act(async (options: RebalanceOptions, context) =>
      (await import('./cli-actions.ts')).rebalance(options, context),
    ),
  )
}
