import { EXIT_OK } from '@mycelium/component'
import {
  type Act,
  type AddCommand,
  addDefaultCommand,
  addNodeOptions,
  duration,
  integer,
  mebibytes,
  repeated,
  yesOption,
} from '@mycelium/component/cli'
import type { Command } from 'commander'
import { KEY_SECONDS_MAX } from '../constants.ts'
import type { ACTIONS } from './cli-actions.ts'
import { ACCESS_COMMANDS, type Commands } from './commands.ts'

/** Adds the commands for logins, people, keys, namespaces and the CA. */
export const addAccess: AddCommand = (program, act) => {
  const add = (group: Command, name: Exclude<keyof Commands, 'access.login'>): Command => {
    const [noun, verb = ''] = name.split('.')
    const isDefault = verb === 'list' || verb === 'show'
    const command = isDefault ? addDefaultCommand(group, verb) : group.command(verb)
    if (!isDefault && noun !== 'ca' && group !== program)
      command.argument('<name>', `name of the ${noun}`)
    return withAction(addNodeOptions(command.description(ACCESS_COMMANDS[name].summary)), act, name)
  }
  addContexts(program, act)
  add(program, 'access.logout')
  add(program, 'access.whoami')
  const person = program.command('person').description('Manage the people who may log in')
  add(person, 'person.list')
  withGrants(add(person, 'person.add'))
  add(person, 'person.invite')
  withGrants(add(person, 'person.set'))
  add(person, 'person.remove')
  const key = program.command('key').description('Manage API keys and logins')
  add(key, 'key.list')
  withGrants(add(key, 'key.create')).option(
    '--ttl <time>',
    'lifetime of the key (default: 90d)',
    duration(KEY_SECONDS_MAX),
  )
  add(key, 'key.remove')
  const namespace = program.command('namespace').description('Manage namespaces and their quotas')
  add(namespace, 'namespace.list')
  withLimits(add(namespace, 'namespace.create'))
  withLimits(add(namespace, 'namespace.set')).option('--no-lan', 'keep its guests from the LAN')
  add(namespace, 'namespace.remove')
  const ca = program.command('ca').description("Show or replace the network's CA")
  add(ca, 'ca.show').option('--pem', 'print only its certificate')
  add(ca, 'ca.replace').addOption(yesOption())
}

function addContexts(program: Command, act: Act): void {
  const login = program
    .command('login')
    .description(ACCESS_COMMANDS['access.login'].summary)
    .option('--token-file <file>', 'read the token from this file; - for standard input')
    .option('--name <name>', 'name of the new context (default: that of the network)')
    .option('--address <host:port>', 'also try this address of a node (repeatable)', repeated)
  withAction(login, act, 'access.login')
  const context = program.command('context').description('Manage the logins saved on this machine')
  withAction(
    addDefaultCommand(context, 'list').description('List the contexts'),
    act,
    'context.list',
  )
  for (const [verb, description] of [
    ['use', 'Choose the context for commands on a machine without a node'],
    ['remove', 'Remove a context without revoking its key'],
  ] as const) {
    const command = context.command(verb).description(description)
    withAction(command.argument('<name>', 'name of the context'), act, `context.${verb}`)
  }
}

function withAction(command: Command, act: Act, name: keyof typeof ACTIONS): Command {
  return command.action(
    act(async (options: object, context) => {
      const { ACTIONS } = await import('./cli-actions.ts')
      // SAFETY: each command declares the options that its action reads.
      const [value, lines] = await ACTIONS[name](
        { name: command.args[0], ...options } as never,
        context,
      )
      context.result(`mycelium.${name}/1`, value, () => lines)
      return EXIT_OK
    }),
  )
}

function withGrants(command: Command): Command {
  const help = 'use, read, operate or admin, in a namespace or on "network" (repeatable)'
  return command.requiredOption('--grant <scope=role>', help, repeated)
}

function withLimits(command: Command): Command {
  const orNone = (parse: (text: string) => number) => (text: string) =>
    text === 'none' ? text : parse(text)
  const size = orNone(mebibytes(0, 2 ** 32 - 1))
  return command
    .option('--memory <size>', 'memory of all guests and standbys (8g), or none', size)
    .option('--disk <size>', 'disks of all guests and standbys (200g), or none', size)
    .option('--projects <count>', 'number of projects, or none', orNone(integer(0)))
    .option('--lan', 'let its guests connect to the LAN and to other guests')
}
