import { EXIT_OK } from '@mycelium/component'
import { type AddCommand, addNodeOptions, integer } from '@mycelium/component/cli'
import type { Command } from 'commander'
import { UPGRADE_DEFAULTS } from '../../core/upgrade-defaults.ts'
import type { UpgradeOptions, Verb } from './cli-actions.ts'
import { UPGRADE_COMMANDS } from './commands.ts'
import { HOLD_SECONDS_MAX, TRY_SECONDS_MAX, TRY_SECONDS_MIN } from './constants.ts'

/** Adds `mycelium upgrade FILE` and the subcommands that steer it. */
export const addUpgrade: AddCommand = (program, act) => {
  const group = program.command('upgrade').description('Bring all machines to a new release')
  const add = (verb: Verb): Command => {
    const command = group
      .command(verb, { isDefault: verb === 'apply' })
      .description(UPGRADE_COMMANDS[`upgrades.${verb}`].summary)
    return addNodeOptions(command).action(
      act(async (options: UpgradeOptions, context) => {
        const { run } = await import('./cli-actions.ts')
        await run(verb, command.args[0] ?? '', options, context)
        return EXIT_OK
      }),
    )
  }
  addRollOptions(add('apply').argument('<file>', 'a file of "release pack"'))
  add('status')
  add('pause')
  addRollOptions(add('resume'))
  add('skip').argument('<node>', 'name or id of the machine')
  addRollOptions(add('undo'))
  add('finish')
  add('renew')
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
