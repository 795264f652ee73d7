import { type AddCommand, addNodeOptions, type NodeOptions } from '@mycelium/component/cli'
import type { RebalanceOptions } from './cli-actions.ts'
import { PLACEMENT_COMMANDS } from './commands.ts'

/** Adds `mycelium capacity` and `rebalance`. */
export const addPlacement: AddCommand = (program, act) => {
  const actions = () => import('./cli-actions.ts')
  addNodeOptions(
    program.command('capacity').description(PLACEMENT_COMMANDS['placement.capacity'].summary),
  ).action(
    act(async (options: NodeOptions, context) => (await actions()).capacity(options, context)),
  )
  addNodeOptions(
    program
      .command('rebalance')
      .description('Move guests and replicas to where their rules want them')
      .option('--plan', 'only show the moves')
      .option('-y, --yes', 'do not ask for confirmation'),
  ).action(
    act(async (options: RebalanceOptions, context) =>
      (await actions()).rebalance(options, context),
    ),
  )
}
