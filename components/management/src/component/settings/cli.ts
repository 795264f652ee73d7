import { EXIT_OK } from '@mycelium/component'
import {
  type Act,
  type AddCommand,
  addNodeOptions,
  configGroupOf,
  integer,
  type NodeOptions,
} from '@mycelium/component/cli'
import type { Command } from 'commander'
import { SETTINGS_COMMANDS } from './commands.ts'
import { TRY_SECONDS_DEFAULT, TRY_SECONDS_MAX, TRY_SECONDS_MIN } from './constants.ts'
import type { ChangeOptions } from './cli-actions.ts'

const actions = () => import('./cli-actions.ts')

/** Adds the subcommands of `mycelium config` that concern the whole network. */
export const addSettings: AddCommand = (program, act) => {
  const add = (verb: 'set' | 'unset' | 'rollback' | 'history' | 'rollout'): Command =>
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
  for (const verb of ['history', 'rollout'] as const) {
    addNodeOptions(add(verb)).action(
      act(async (options: NodeOptions, context) => {
        await (await actions())[verb](options, context)
        return EXIT_OK
      }),
    )
  }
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
  addNodeOptions(command).action(
    act(async (options: ChangeOptions, context) => {
      await (await actions()).change(command, options, context)
      return EXIT_OK
    }),
  )
}
