import {
  type AddCommand,
  addNodeOptions,
  integer,
  lazyActions,
  plainCommands,
} from '@mycelium/component/cli'
import type { Command } from 'commander'
import { UPGRADE_DEFAULTS } from '../../core/upgrade-defaults.ts'
import { UPGRADE_COMMANDS } from './commands.ts'
import { HOLD_SECONDS_MAX, TRY_SECONDS_MAX, TRY_SECONDS_MIN } from './constants.ts'

/** Adds `mycelium upgrade FILE` and the subcommands that steer it. */
export const addUpgrade: AddCommand = (program, act) => {
  const group = program.command('upgrade').description('Bring all machines to a new release')
  const load = () => import('./cli-actions.ts')
  const addRoll = (verb: 'apply' | 'resume' | 'undo' | 'renew'): Command =>
    addNodeOptions(group.command(verb, { isDefault: verb === 'apply' }))
      .description(UPGRADE_COMMANDS[`upgrades.${verb}`].summary)
      .action(lazyActions(act, load)('roll'))
  const add = plainCommands(group, act, UPGRADE_COMMANDS)
  const change = (verb: 'pause' | 'skip' | 'finish') => ({
    schema: `mycelium.upgrade.${verb}/1`,
    loadLines: async () => (await load()).changeLinesOf(verb),
  })
  addRollOptions(addRoll('apply').argument('<file>', 'a file of "release pack"'))
  add('upgrades.status', {
    schema: 'mycelium.upgrade.status/1',
    loadLines: async () => (await load()).statusLines,
  })
  add('upgrades.pause', change('pause'))
  addRollOptions(addRoll('resume'))
  add('upgrades.skip', {
    ...change('skip'),
    arguments: { node: ['<node>', 'name or id of the machine'] },
  })
  addRollOptions(addRoll('undo'))
  add('upgrades.finish', change('finish'))
  addRoll('renew')
    .option('--accept <losses>', 'accept these losses: standby')
    .option('--no-wait', 'return without waiting for the guests')
}

function addRollOptions(command: Command): void {
  const { trySeconds, holdSeconds } = UPGRADE_DEFAULTS
  command
    .option(
      '--try-seconds <seconds>',
      `time for a restarted node to be healthy (default: ${trySeconds})`,
      integer(TRY_SECONDS_MIN, TRY_SECONDS_MAX),
    )
    .option(
      '--hold-seconds <seconds>',
      `time for which it must stay healthy (default: ${holdSeconds})`,
      integer(1, HOLD_SECONDS_MAX),
    )
    .option('--accept <losses>', 'accept these losses: majority, volume, standby, undo')
    .option('--no-wait', 'return without waiting for the machines')
}
