/** Implements the commands of cli.ts that are not plain. */
import { clientOf, UsageError } from '@mycelium/component'
import {
  type CommandContext,
  confirm,
  type NodeOptions,
  pathsOf,
  readPassword,
} from '@mycelium/component/cli'
import { BACKUPS } from './backups/commands.ts'
import { storeLines } from './backups/describe.ts'
import { BRIDGE_COMMANDS, type BridgeView } from './commands.ts'
import { bridgeLines, healthOf, listeningLine } from './describe.ts'

interface Options extends NodeOptions {
  readonly bridge: string
  /** The target of an export. */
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
  const { bridge: name, yes } = options
  const losses = await backupLosses(options, context)
  for (const loss of losses) context.note(context.typed(`warning: ${loss}`))
  // Scripts were written before this question, so without a terminal it only warns.
  const isAsked = losses.length > 0 && !yes && context.isLive && process.stdin.isTTY
  if (isAsked && !(await confirm('Remove it?', context, { isRisky: true })))
    throw new UsageError('nothing was removed')
  const result = await run('bridge.remove', { name }, via(options, context))
  return [result, [`The bridge ${name} is removed. The other network should remove its side too.`]]
}

/** Describes the backups that depend on a bridge, in both directions. */
async function backupLosses(options: Options, context: CommandContext): Promise<string[]> {
  const { bridge } = options
  const [{ stores }, own] = await Promise.all([
    run('bridge.backups', {}, via(options, context)),
    // A node may have bridges without the package for backups.
    import('@mycelium/backup/component')
      .then(({ BACKUP_COMMANDS }) =>
        clientOf(BACKUP_COMMANDS)('backup.show', {}, via(options, context)),
      )
      .catch(() => undefined),
  ])
  const losses = stores
    .filter((store) => store.bridge === bridge)
    .map(
      (store) =>
        `${bridge} can no longer make or restore its backups in the store ${store.export}. ` +
        'Their directory stays here.',
    )
  if (!own?.target?.url.startsWith(`bridge:${bridge}/`)) return losses
  const ofOwn =
    `this network can no longer make or restore its backups at ${own.target.url}. ` +
    'To do: mycelium backup to URL'
  return [ofOwn, ...losses]
}

export const ACTIONS = {
  invite,
  accept,
  remove,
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
