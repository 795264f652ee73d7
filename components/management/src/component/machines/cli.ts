import {
  type AddCommand,
  addNodeOptions,
  integer,
  lazyActions,
  yesOption,
} from '@mycelium/component/cli'
import type { Command } from 'commander'
import { MACHINE_COMMANDS, SHUTDOWN_SECONDS } from './commands.ts'

/** Adds `mycelium drain`, `resume`, `reboot` and `shutdown`. */
export const addMachines: AddCommand = (program, act) => {
  const run = lazyActions(act, () => import('./cli-actions.ts'))
  const add = (verb: 'drain' | 'resume' | 'reboot', describe: (one: Command) => Command): void => {
    const command = program.command(verb).description(MACHINE_COMMANDS[`machines.${verb}`].summary)
    describe(command).option(
      '--timeout <seconds>',
      'stop waiting after this time',
      integer(0, 86_400),
    )
    addNodeOptions(command).action(run(verb))
  }
  const planned = (command: Command): Command =>
    command
      .option('--plan', 'only show what would happen')
      .option('--accept <losses>', 'accept these losses, such as standby,mount', split)
      .addOption(yesOption('accept that guests boot again'))
  add('drain', (command) =>
    planned(command.argument('<node>', 'name or ID of the machine')).option(
      '--for-good',
      'also move its replicas and disks, because it will not return',
    ),
  )
  add('resume', (command) =>
    command
      .argument('[node]', 'name or ID of the machine')
      .option('--force', 'end the drain at once, and bring nothing back')
      .option('--all', 'start all daemons and guests again after a shutdown'),
  )
  add('reboot', (command) =>
    planned(command.argument('[node]', 'name or ID of the machine'))
      .option('--all', 'reboot all full and light nodes')
      .option('--when-needed <from-to>', 'reboot at this time of day when a system asks for it')
      .option('--cancel', 'forget --when-needed, and the reboots that have not begun'),
  )
  addShutdown(program, act)
}

const addShutdown: AddCommand = (program, act) => {
  const { min, max, usual } = SHUTDOWN_SECONDS
  const command = program
    .command('shutdown')
    .description(MACHINE_COMMANDS['machines.shutdown'].summary)
    .option('--timeout <seconds>', 'end within this time', integer(min, max), usual)
    .addOption(yesOption('do not ask at a terminal'))
  const run = lazyActions(act, () => import('./network-shutdown/cli-actions.ts'))
  addNodeOptions(command).action(run('shutdown'))
}

function split(text: string, before: readonly string[] = []): readonly string[] {
  return [...before, ...text.split(',')]
}
