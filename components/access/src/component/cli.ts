import type { ResultOf } from '@mycelium/component'
import {
  type Act,
  type AddCommand,
  addDefaultCommand,
  addNodeOptions,
  duration,
  integer,
  lazyActions,
  mebibytes,
  plainCommands,
  repeated,
  yesOption,
} from '@mycelium/component/cli'
import type { Command } from 'commander'
import { KEY_SECONDS_MAX } from '../constants.ts'
import { ACCESS_COMMANDS, type Commands } from './commands.ts'

type Revoked = ResultOf<Commands['key.remove']>
type Limit = number | 'none'
type Named = { readonly name: string }

interface Limits extends Named {
  readonly memory?: Limit
  readonly disk?: Limit
  readonly projects?: Limit
  readonly tasks?: Limit
  readonly lan?: boolean
}

/** Adds the commands for logins, people, keys, namespaces and the CA. */
export const addAccess: AddCommand = (program, act) => {
  const issue = lazyActions(act, () => import('./cli-actions.ts'))
  const addIssuing = (group: Command, verb: Parameters<typeof issue>[0]): Command => {
    const name = verb === 'create' ? 'key.create' : (`person.${verb}` as const)
    const command = group.command(verb).description(ACCESS_COMMANDS[name].summary)
    return addNodeOptions(command.argument('<name>', `name of the ${group.name()}`)).action(
      issue(verb),
    )
  }
  const addPlain = (group: Command) => plainCommands(group, act, ACCESS_COMMANDS)
  addContexts(program, act)
  addPlain(program)('access.whoami', {
    lines: ({ name, grants }) => [`${name}: ${grants.join(', ') || 'no grants'}`],
  })
  const person = program.command('person').description('Manage the people who may log in')
  addPlain(person)('person.list', {
    isDefault: true,
    table: {
      head: ['PERSON', 'GRANTS'],
      rows: ({ people }) => people.map(({ name, grants }) => [name, grants.join(', ')]),
    },
  })
  withGrants(addIssuing(person, 'add'))
  addIssuing(person, 'invite')
  const input = ({ name, grant }: Named & { grant: string[] }) => ({ name, grants: grant })
  withGrants(addPlain(person)('person.set', { ...changing('person', 'changed'), input }))
  addPlain(person)('person.remove', changing('person', 'removed'))
  const key = program.command('key').description('Manage API keys and logins')
  addPlain(key)('key.list', {
    isDefault: true,
    table: {
      head: ['KEY', 'KIND', 'EXPIRES', 'GRANTS'],
      rows: ({ keys }) =>
        keys.map(({ name, kind, expiresAtMs, grants, endsWith }) => {
          const expiry = expiresAtMs === undefined ? 'never' : new Date(expiresAtMs).toISOString()
          return [name, endsWith ? `${kind} of ${endsWith}` : kind, expiry, grants.join(', ')]
        }),
    },
  })
  withGrants(addIssuing(key, 'create')).option(
    '--ttl <time>',
    'lifetime of the key (default: 90d)',
    duration(KEY_SECONDS_MAX),
  )
  addPlain(key)('key.remove', changing('key', 'revoked'))
  addNamespaces(program, act)
  addCa(program, act)
}

function addCa(program: Command, act: Act): void {
  const ca = program.command('ca').description("Show or replace the network's CA")
  const load = () => import('./cli-ca.ts')
  const run = lazyActions(act, load)
  addNodeOptions(addDefaultCommand(ca, 'show').description(ACCESS_COMMANDS['ca.show'].summary))
    .option('--pem', 'print only its certificate')
    .action(run('showCa'))
  addNodeOptions(ca.command('replace').description(ACCESS_COMMANDS['ca.replace'].summary))
    .addOption(yesOption())
    .action(run('replaceCa'))
  const add = plainCommands(ca, act, ACCESS_COMMANDS)
  add('ca.renewals', { loadLines: async () => (await load()).renewalLines })
}

function addNamespaces(program: Command, act: Act): void {
  const group = program.command('namespace').description('Manage namespaces and their quotas')
  const add = plainCommands(group, act, ACCESS_COMMANDS)
  add('namespace.list', {
    isDefault: true,
    table: {
      head: ['NAMESPACE', 'PROJECTS', 'MEMORY', 'DISK', 'LAN', 'TASKS'],
      rows: ({ namespaces }) =>
        namespaces.map(({ name, usage, quota, reachesLan }) => {
          const used = (key: keyof typeof usage): string =>
            quota[key] === undefined ? `${usage[key]}` : `${usage[key]} of ${quota[key]}`
          const sizes = [`${used('memoryMebibytes')} MiB`, `${used('diskMebibytes')} MiB`]
          const tasks = quota.tasks === undefined ? 'any' : `at most ${quota.tasks}`
          return [name, used('projects'), ...sizes, reachesLan ? 'yes' : 'no', tasks]
        }),
    },
  })
  const input = ({ name, memory, disk, projects, tasks, lan }: Limits) => {
    return { name, memoryMebibytes: memory, diskMebibytes: disk, projects, tasks, reachesLan: lan }
  }
  withLimits(add('namespace.create', { ...changing('namespace', 'created'), input }))
  const set = add('namespace.set', { ...changing('namespace', 'changed'), input })
  withLimits(set).option('--no-lan', 'keep its guests from the LAN')
  add('namespace.remove', changing('namespace', 'removed'))
}

/** Returns the argument and the output of a command that changes one named thing. */
function changing(noun: string, outcome: string) {
  return {
    arguments: { name: ['<name>', `name of the ${noun}`] },
    value: (_: unknown, { name }: Named) => ({ name }),
    sentence: ({ delegations }: Revoked, { name }: Named) =>
      `The ${noun} ${name} is ${outcome}.` +
      (delegations ? ` These delegations have ended: ${delegations.join(', ')}.` : ''),
  } as const
}

function addContexts(program: Command, act: Act): void {
  const run = lazyActions(act, () => import('./cli-contexts.ts'))
  program
    .command('login')
    .description(ACCESS_COMMANDS['access.login'].summary)
    .option('--token-file <file>', 'read the token from this file; - for standard input')
    .option('--name <name>', 'name of the new context (default: that of the network)')
    .option('--address <host:port>', 'also try this address of a node (repeatable)', repeated)
    .action(run('login'))
  const context = program.command('context').description('Manage the logins saved on this machine')
  addDefaultCommand(context, 'list').description('List the contexts').action(run('list'))
  for (const [verb, description] of [
    ['use', 'Choose the context for commands on a machine without a node'],
    ['remove', 'Remove a context without revoking its key'],
  ] as const) {
    const command = context.command(verb).description(description)
    command.argument('<name>', 'name of the context').action(run(verb))
  }
  const logout = program.command('logout').description(ACCESS_COMMANDS['access.logout'].summary)
  addNodeOptions(logout).action(run('logout'))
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
    .option('--tasks <count>', 'number of tasks that run at once, or none', orNone(integer(0)))
    .option('--lan', 'let its guests connect to the LAN and to other guests')
}
