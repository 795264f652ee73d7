import {
  type Act,
  type AddCommand,
  addNodeOptions,
  configGroupOf,
  integer,
  lazyActions,
  plainCommands,
} from '@mycelium/component/cli'
import type { Command } from 'commander'
import { SETTINGS_COMMANDS } from './commands.ts'
import { TRY_SECONDS_DEFAULT, TRY_SECONDS_MAX, TRY_SECONDS_MIN } from './constants.ts'

const load = () => import('./cli-actions.ts')

/** Adds the subcommands of `mycelium config` that concern the whole network. */
export const addSettings: AddCommand = (program, act) => {
  const add = (verb: 'set' | 'unset' | 'rollback'): Command =>
    configGroupOf(program).command(verb).description(SETTINGS_COMMANDS[`settings.${verb}`].summary)
  const addKeyed = (verb: 'set' | 'unset'): Command =>
    add(verb)
      .argument('<key>', 'name of the setting')
      .option('--on <node-or-label>', 'only for this node, or the nodes with this label')
  addChange(addKeyed('set').argument('<value>', 'its value; separate a list with commas'), act)
  addChange(addKeyed('unset'), act)
  addChange(
    add('rollback').argument('<revision>', 'its number, or 0 for no settings', integer(0)),
    act,
  )
  const addPlain = plainCommands(configGroupOf(program), act, SETTINGS_COMMANDS)
  addPlain('settings.history', {
    schema: 'mycelium.config.history/1',
    loadLines: async () => (await load()).historyLines,
  })
  addPlain('settings.rollout', {
    schema: 'mycelium.config.rollout/1',
    loadLines: async () => (await load()).rolloutLines,
  })
}

function addChange(command: Command, act: Act): void {
  command
    .option(
      '--try-seconds <seconds>',
      'time for a restarted node to be healthy',
      integer(TRY_SECONDS_MIN, TRY_SECONDS_MAX),
      TRY_SECONDS_DEFAULT,
    )
    .option('--accept <losses>', 'accept these losses during a restart, such as majority')
    .option('--no-wait', 'return without waiting for the rollout')
  addNodeOptions(command).action(lazyActions(act, load)('change'))
}
