/** Implements the commands of cli.ts that are not plain. */
import { clientOf, codeOf, UsageError } from '@mycelium/component'
import {
  acceptLosses,
  type CommandContext,
  type NodeOptions,
  pathsOf,
  readPassword,
} from '@mycelium/component/cli'
import { messageOf, toDo } from '@mycelium/interface/errors'
import { BACKUPS } from './backups/commands.ts'
import { storeLines } from './backups/describe.ts'
import { BRIDGE_COMMANDS, type BridgeView } from './commands.ts'
import { bridgeLines, healthOf, listeningLine } from './describe.ts'

interface Options extends NodeOptions {
  readonly bridge: string
  /** The target of a new export, or the name of an export or an import. */
  readonly subject: string
  readonly at?: string[]
  readonly port?: number
  readonly kind?: BridgeView['kind']
  readonly ttl?: number
  readonly replace?: boolean
  readonly tokenFile?: string
  readonly as?: string
  readonly mbit?: number
  readonly streams?: number
  readonly grant?: string[]
  readonly node?: string
  readonly size?: number
  readonly dir?: string
  readonly yes?: boolean
}

/** Returns its result for programs, and its lines for people. */
type Action = (options: Options, context: CommandContext) => Promise<[object, readonly string[]]>

/** The errors of a command or a node that has bridges without the package for backups. */
const NO_BACKUPS = ['ERR_MODULE_NOT_FOUND', UsageError.kind.code]

const run = clientOf(BRIDGE_COMMANDS)
const via = (options: Options, { signal }: CommandContext) => ({ paths: pathsOf(options), signal })

/** Only the token goes to the standard output, so that it can be redirected to a file. */
const invite: Action = async (options, context) => {
  const { bridge: name, at, port, kind, ttl: ttlSeconds, replace } = options
  const input = { name, at, port, kind, ttlSeconds, replace }
  const result = await run('bridge.invite', input, via(options, context))
  if (context.isForPeople) {
    const until = new Date(result.expiresAtMs).toISOString().replace(/T(.{5}).*/, ' $1 UTC')
    context.note(listeningLine(result.bridge))
    context.note(`The token works once, until ${until}. Send it by a private channel.`)
    // Without the program's name, a command does not get this node's options.
    const command = replace ? '"bridge accept NAME --replace" or "recover"' : '"bridge accept NAME"'
    context.note(`The other network enters it with its command ${command}.`)
  }
  return [result, [result.token]]
}

const accept: Action = async (options, context) => {
  const { bridge: name, kind, replace, tokenFile: file } = options
  const secret = await readPassword({ what: 'token', flag: '--token-file', file }, context)
  const token = secret.reveal()
  const view = await run('bridge.accept', { name, token, kind, replace }, via(options, context))
  return [view, bridgeLines(view).map((line) => context.typed(line))]
}

const remove: Action = async (options, context) => {
  const { bridge: name } = options
  const losses = await Promise.all([ownLosses(options, context), storeLosses(options, context)])
  await checkAccepted(losses.flat(), options, context)
  const result = await run('bridge.remove', { name }, via(options, context))
  return [result, [`The bridge ${name} is removed. The other network should remove its side too.`]]
}

const unexport: Action = async (options, context) => {
  const { bridge, subject: name } = options
  await checkAccepted(await storeLosses(options, context, name), options, context)
  const result = await run('bridge.unexport', { bridge, name }, via(options, context))
  return [result, [`The export ${name} is withdrawn from ${bridge}.`]]
}

const unimport: Action = async (options, context) => {
  const { bridge, subject: name } = options
  // A node that cannot answer at all must cause an error, and no warning about its backups.
  await run('bridge.backups', {}, via(options, context))
  await checkAccepted(await ownLosses(options, context, name), options, context)
  const result = await run('bridge.unimport', { bridge, name }, via(options, context))
  return [result, [`${name} of ${bridge} is no longer imported.`]]
}

/** @throws {UsageError} the user does not accept them */
async function checkAccepted(...given: Parameters<typeof acceptLosses>): Promise<void> {
  if (!(await acceptLosses(...given))) throw new UsageError('nothing was removed')
}

/** Describes the other network's backups that depend on a bridge, or on one of its exports. */
async function storeLosses(
  options: Options,
  context: CommandContext,
  name?: string,
): Promise<string[]> {
  const { bridge } = options
  const { stores } = await run('bridge.backups', {}, via(options, context))
  return stores
    .filter((store) => store.bridge === bridge && store.export === (name ?? store.export))
    .map(
      (store) =>
        `${bridge} can no longer make or restore its backups in the store ${store.export}. ` +
        'Their directory stays here.',
    )
}

/** Describes this network's backups, if they depend on a bridge, or on one of its imports. */
async function ownLosses(
  options: Options,
  context: CommandContext,
  name?: string,
): Promise<string[]> {
  let url: string
  try {
    const { BACKUP_COMMANDS } = await import('@mycelium/backup/component')
    const { target } = await clientOf(BACKUP_COMMANDS)('backup.show', {}, via(options, context))
    url = target?.url ?? ''
  } catch (error) {
    context.signal.throwIfAborted()
    if (NO_BACKUPS.includes(codeOf(error))) return []
    return [`this network's backups may depend on it, and cannot be checked: ${messageOf(error)}`]
  }
  const prefix = `bridge:${options.bridge}/`
  if (name === undefined ? !url.startsWith(prefix) : url !== prefix + name) return []
  return [
    toDo(
      `this network can no longer make or restore its backups at ${url}`,
      'mycelium backup to URL',
    ),
  ]
}

export const ACTIONS = {
  invite,
  accept,
  remove,
  unexport,
  unimport,
  export: async (options, context) => {
    const { bridge, subject: target, as, mbit, streams, grant: grants } = options
    const store = { sizeMebibytes: options.size, node: options.node, folder: options.dir }
    const input = { bridge, target, as, mbit, streams, grants, ...store }
    const view = await run('bridge.export', input, via(options, context))
    const line = `${view.target} is exported to ${bridge} as ${view.name}: ${healthOf(view)}.`
    if (target !== BACKUPS) return [view, [line]]
    // The directory and its usage tell whether this is the former store or a new one.
    const stores = await run('bridge.backups', {}, via(options, context))
    return [view, [line, ...storeLines(stores, context.typed)]]
  },
} satisfies Record<string, Action>
