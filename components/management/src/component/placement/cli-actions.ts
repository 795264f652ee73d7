/** What `rebalance` does on the command line. */
import { clientOf, EXIT_FAILED, EXIT_OK, NotReadyError, UsageError } from '@mycelium/component'
import { type CommandAction, confirm } from '@mycelium/component/cli'
import { PLACEMENT_COMMANDS } from './commands.ts'

interface RebalanceOptions {
  readonly load?: true
  readonly plan?: true
  readonly yes?: true
}

const call = clientOf(PLACEMENT_COMMANDS)

export const rebalance: CommandAction<RebalanceOptions> = async (options, context) => {
  const plan = await call('placement.plan', { byLoad: options.load }, context)
  if (options.load && !plan.byLoad)
    throw new NotReadyError('the daemon runs a release without --load', { fix: 'update it' })
  const { moves, obstacles } = plan
  // A rule that stays broken is a failure, and a machine that stays busy is not.
  const isStuck = obstacles.length > 0 && !options.load
  const lines = [
    ...moves.map(({ message }, index) => `${index + 1}. ${message}`),
    ...obstacles.map((line) => context.typed(line)),
  ]
  const say = (outcome: string, told: readonly string[]): number => {
    context.result('mycelium.rebalance/1', { outcome, ...plan }, () => told)
    return outcome !== 'planned' && isStuck ? EXIT_FAILED : EXIT_OK
  }
  if (moves.length === 0) {
    const verdict = obstacles.length > 0 ? 'Nothing can be moved.' : 'Nothing needs to move.'
    return say(options.plan ? 'planned' : 'unchanged', [...lines, verdict])
  }
  if (options.plan) return say('planned', [...lines, 'Nothing was done.'])
  for (const line of lines) context.progress(line)
  if (!options.yes && !(context.isLive && process.stdin.isTTY))
    throw new UsageError('nothing was moved, because there is no terminal to ask at: give --yes')
  if (!options.yes && !(await confirm('Continue?', context))) {
    context.print('Nothing was done.')
    return EXIT_FAILED
  }
  for (const [index, { message: _, ...move }] of moves.entries()) {
    context.progress(`Move ${index + 1} of ${moves.length}: ${move.name} to ${move.to}`)
    await call('placement.move', move, context)
  }
  return say('moved', [moves.length === 1 ? 'The move is done.' : 'All moves are done.'])
}
