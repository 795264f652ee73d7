/** What `capacity` and `rebalance` do on the command line. */
import { clientOf, EXIT_FAILED, EXIT_OK, UsageError } from '@mycelium/component'
import { type Action, confirm, type NodeOptions, pathsOf } from '@mycelium/component/cli'
import { PLACEMENT_COMMANDS } from './commands.ts'

export interface RebalanceOptions extends NodeOptions {
  readonly plan?: true
  readonly yes?: true
}

const call = clientOf(PLACEMENT_COMMANDS)

export const rebalance: Action<RebalanceOptions> = async (options, context) => {
  const init = { paths: pathsOf(options), signal: context.signal }
  const plan = await call('placement.plan', {}, init)
  const { moves, obstacles } = plan
  const lines = [
    ...moves.map(({ message }, index) => `${index + 1}. ${message}`),
    ...obstacles.map((line) => context.typed(line)),
  ]
  const say = (outcome: string, told: readonly string[]): number => {
    context.result('mycelium.rebalance/1', { outcome, ...plan }, () => told)
    return outcome !== 'planned' && obstacles.length > 0 ? EXIT_FAILED : EXIT_OK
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
    await call('placement.move', move, init)
  }
  return say('moved', [moves.length === 1 ? 'The move is done.' : 'All moves are done.'])
}
