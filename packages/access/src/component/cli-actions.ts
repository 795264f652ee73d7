/** Implements the commands that cli.ts declares. */
import { renderTable } from '@mycelium/component/cli'
import { replaceCa, showCa } from './cli-ca.ts'
import { list, login, logout, remove, use } from './cli-contexts.ts'
import { type Action, type Named, runCommand } from './client.ts'

type Limit = number | 'none'

interface Options extends Named {
  readonly grant: string[]
  readonly ttl?: number
  readonly memory?: Limit
  readonly disk?: Limit
  readonly projects?: Limit
  readonly lan?: boolean
}

/** Returns the input of any command that changes something. Each has only its own options. */
function inputOf({ name, grant, ttl, memory, disk, projects, lan }: Options) {
  const limits = { memoryMebibytes: memory, diskMebibytes: disk, projects, reachesLan: lan }
  return { name, grants: grant, ttlSeconds: ttl, ...limits }
}

/** Only the token goes to standard output, so that it can be redirected to a file. */
function issuing(command: 'person.add' | 'person.invite' | 'key.create'): Action<Options> {
  return async (options, context) => {
    const issued = await runCommand(command, inputOf(options), options, context)
    const what =
      command === 'key.create'
        ? `The key ${issued.name} is shown only now`
        : `This invitation for ${issued.name} works once, within a day`
    if (context.isForPeople) context.note(`${what}. To use it: mycelium login`)
    return [issued, [issued.token]]
  }
}

function changing(
  command: `${'person' | 'namespace'}.${'set' | 'remove'}` | 'key.remove' | 'namespace.create',
  outcome: string,
): Action<Options> {
  return async (options, context) => {
    const { name } = options
    await runCommand(command, inputOf(options), options, context)
    return [{ name }, [`The ${command.split('.')[0]} ${name} is ${outcome}.`]]
  }
}

const whoami: Action = async (options, context) => {
  const holder = await runCommand('access.whoami', {}, options, context)
  return [holder, [`${holder.name}: ${holder.grants.join(', ') || 'no grants'}`]]
}

const listPeople: Action = async (options, context) => {
  const result = await runCommand('person.list', {}, options, context)
  const rows = result.people.map(({ name, grants }) => [name, grants.join(', ')])
  return [result, renderTable(['PERSON', 'GRANTS'], rows)]
}

const listKeys: Action = async (options, context) => {
  const result = await runCommand('key.list', {}, options, context)
  const rows = result.keys.map(({ name, kind, expiresAtMs, grants }) => {
    const expiry = expiresAtMs === undefined ? 'never' : new Date(expiresAtMs).toISOString()
    return [name, kind, expiry, grants.join(', ')]
  })
  return [result, renderTable(['KEY', 'KIND', 'EXPIRES', 'GRANTS'], rows)]
}

const listNamespaces: Action = async (options, context) => {
  const result = await runCommand('namespace.list', {}, options, context)
  const rows = result.namespaces.map(({ name, usage, quota, reachesLan }) => {
    const used = (key: keyof typeof usage): string =>
      quota[key] === undefined ? `${usage[key]}` : `${usage[key]} of ${quota[key]}`
    const sizes = [`${used('memoryMebibytes')} MiB`, `${used('diskMebibytes')} MiB`]
    return [name, used('projects'), ...sizes, reachesLan ? 'yes' : 'no']
  })
  return [result, renderTable(['NAMESPACE', 'PROJECTS', 'MEMORY', 'DISK', 'LAN'], rows)]
}

/** The actions, by the name of their result's schema. */
export const ACTIONS = {
  'access.login': login,
  'access.logout': logout,
  'access.whoami': whoami,
  'context.list': list,
  'context.use': use,
  'context.remove': remove,
  'person.list': listPeople,
  'person.add': issuing('person.add'),
  'person.invite': issuing('person.invite'),
  'person.set': changing('person.set', 'changed'),
  'person.remove': changing('person.remove', 'removed'),
  'key.list': listKeys,
  'key.create': issuing('key.create'),
  'key.remove': changing('key.remove', 'revoked'),
  'namespace.list': listNamespaces,
  'namespace.create': changing('namespace.create', 'created'),
  'namespace.set': changing('namespace.set', 'changed'),
  'namespace.remove': changing('namespace.remove', 'removed'),
  'ca.show': showCa,
  'ca.replace': replaceCa,
} as const
