import { EXIT_OK } from '@mycelium/component'
import {
  type AddCommand,
  addDefaultCommand,
  addNodeOptions,
  integer,
} from '@mycelium/component/cli'
import type { Command } from 'commander'
import { COMPONENT_COMMANDS } from './commands.ts'
import { ENTRY_FILE, HOLD_SECONDS_DEFAULT, HOLD_SECONDS_MAX } from './constants.ts'

/** Adds `mycelium component`. */
export const addComponents: AddCommand = (program, act) => {
  const group = program.command('component').description('Manage signed components of others')
  const bind = (verb: 'pack' | 'add' | 'remove' | 'list', command: Command): void => {
    if (verb !== 'pack')
      addNodeOptions(command).description(COMPONENT_COMMANDS[`component.${verb}`].summary)
    command.action(
      act(async (options: never, context) => {
        await (await import('./cli-actions.ts'))[verb](options, context, command)
        return EXIT_OK
      }),
    )
  }
  bind('list', addDefaultCommand(group, 'list'))
  bind(
    'pack',
    group
      .command('pack')
      .description('Pack a component into a signed file')
      .argument('<source>', `bundled module, or a directory with ${ENTRY_FILE}`)
      .argument('<out>', 'file to write')
      .requiredOption('--key <file>', 'private key from mycelium release key')
      .requiredOption('--as <version>', 'version, such as 1.0.0'),
  )
  bind(
    'add',
    group
      .command('add')
      .argument('<file>', 'file from mycelium component pack')
      .option(
        '--hold-seconds <seconds>',
        'time that it must run on each node that tries it',
        integer(0, HOLD_SECONDS_MAX),
        HOLD_SECONDS_DEFAULT,
      ),
  )
  bind('remove', group.command('remove').argument('<name>', 'component name'))
}
