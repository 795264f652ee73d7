import { type AddCommand, addNodeOptions, internalOf, plainCommands } from '@mycelium/component/cli'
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
  const addPlain = plainCommands(group, act, ALERT_COMMANDS)
  addPlain('alerts.list', {
    schema: 'mycelium.alert.list/1',
    table: {
      head: ['NAME', 'KIND', 'HOST', 'OPEN ALERTS'],
      rows: ({ receivers }) =>
        receivers.map((one) => [one.name, one.kind, one.host, one.open.join(' ')]),
      none: 'Nobody is told of trouble. To add a receiver: mycelium alert add KIND URL',
    },
    lines: ({ receivers, sender = 'No node' }) =>
      receivers.length > 0 ? ['', `${sender} sends now.`] : [],
  })
  addPlain('alerts.test', {
    arguments: { name: ['[name]', 'receiver (default: all)'] },
    schema: 'mycelium.alert.test/1',
    lines: ({ results }) => results.map(({ name, failure = 'delivered' }) => `${name}: ${failure}`),
    isFailure: ({ results }) => results.some(({ failure }) => failure !== undefined),
  })
  addPlain('alerts.remove', {
    arguments: { name: ['<name>', 'receiver'] },
    schema: 'mycelium.alert.remove/1',
    value: (_, input) => input,
    sentence: (_, { name }) => `${name} is removed.`,
  })
  internalOf(program)
    .command('send-mail')
    .exitOverride()
    .action(act(async (_, context) => (await import('./mail-process.ts')).sendMail(context)))
}
