import { type AddCommand, addNodeOptions, internalOf } from '@mycelium/component/cli'
import { Argument, type Command } from 'commander'
import type * as actions from './cli-actions.ts'
import { ALERT_COMMANDS, ALERT_KINDS } from './commands.ts'

/** Adds `mycelium alert`. */
export const addAlert: AddCommand = (program, act) => {
  const group = program.command('alert').description('Get a message when there is trouble')
  const add = (name: keyof typeof actions, summary: string): Command => {
    const command = addNodeOptions(group.command(name).description(summary))
    return command.action(
      act(async (options: actions.AlertOptions, context) =>
        (await import('./cli-actions.ts'))[name]({ ...options, args: command.args }, context),
      ),
    )
  }
  const withTarget = (command: Command): Command =>
    command
      .argument('[url]', 'where to send; without it, the command asks')
      .option('--url-file <file>', 'read a secret URL from this file (- for stdin)')
      .option('--login-file <file>', 'read USER:PASSWORD from this file (- for stdin)')
      .option('--token-file <file>', 'read a bearer token from this file (- for stdin)')
      .option('--name <name>', 'name of the receiver (default: its kind)')
  const kind = new Argument('<kind>', 'how to send').choices(ALERT_KINDS)
  withTarget(add('add', ALERT_COMMANDS['alerts.add'].summary).addArgument(kind))
    .option('--to <addresses>', 'recipients of mail, separated by commas')
    .option('--from <address>', 'sender of mail (default: the login, or the first recipient)')
  withTarget(add('heartbeat', 'Call an outside monitor every minute'))
  add('list', ALERT_COMMANDS['alerts.list'].summary)
  add('test', ALERT_COMMANDS['alerts.test'].summary).argument('[name]', 'receiver (default: all)')
  add('remove', ALERT_COMMANDS['alerts.remove'].summary).argument('<name>', 'receiver')
  internalOf(program)
    .command('send-mail')
    .exitOverride()
    .action(act(async (_, context) => (await import('./mail-process.ts')).sendMail(context)))
}
