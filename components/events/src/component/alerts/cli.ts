import { type AddCommand, internalOf, plainCommands } from '@mycelium/component/cli'
import { Argument, type Command } from 'commander'
import { ALERT_COMMANDS, ALERT_KINDS } from './commands.ts'

/** Adds `mycelium alert`. */
export const addAlert: AddCommand = (program, act) => {
  const group = program.command('alert').description('Get a message when there is trouble')
  const add = plainCommands(group, act, ALERT_COMMANDS)
  const addReceiver = (word: string, description: string, first?: { kind: Argument }): Command =>
    add('alerts.add', {
      word,
      description,
      arguments: { ...first, url: ['[url]', 'where to send; without it, the command asks'] },
      loadInput: async () => (await import('./cli-actions.ts')).readReceiver,
      schema: 'mycelium.alert.add/1',
      value: (_, { name, target }) => ({ name, kind: target.kind }),
      sentence: (_, { name, target }) =>
        target.kind === 'heartbeat'
          ? 'The monitor has answered. It is called every minute while the network has a majority.'
          : `${name} has accepted a test message. It is told when trouble begins and when it ends.`,
    })
      .option('--url-file <file>', 'read a secret URL from this file (- for stdin)')
      .option('--login-file <file>', 'read USER:PASSWORD from this file (- for stdin)')
      .option('--token-file <file>', 'read a bearer token from this file (- for stdin)')
      .option('--name <name>', 'name of the receiver (default: its kind)')
  const kind = new Argument('<kind>', 'how to send').choices(ALERT_KINDS)
  addReceiver('add', ALERT_COMMANDS['alerts.add'].summary, { kind })
    .option('--to <addresses>', 'recipients of mail, separated by commas')
    .option('--from <address>', 'sender of mail (default: the login, or the first recipient)')
  addReceiver('heartbeat', 'Call an outside monitor every minute')
  add('alerts.list', {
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
  add('alerts.test', {
    arguments: { name: ['[name]', 'receiver (default: all)'] },
    schema: 'mycelium.alert.test/1',
    lines: ({ results }) => results.map(({ name, failure = 'delivered' }) => `${name}: ${failure}`),
    isFailure: ({ results }) => results.some(({ failure }) => failure !== undefined),
  })
  add('alerts.remove', {
    arguments: { name: ['<name>', 'receiver'] },
    schema: 'mycelium.alert.remove/1',
    value: (_, input) => input,
    sentence: (_, { name }) => `${name} is removed.`,
  })
  internalOf(program)
    .command('send-mail')
    .action(act(async (_, context) => (await import('./mail-process.ts')).sendMail(context)))
}
