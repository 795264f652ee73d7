/** The actions of `mycelium bridge`, and the checks that come before its removals. */
import { clientOf, codeOf, UsageError } from '@mycelium/component'
import {
  acceptLosses,
  type ActionContext,
  type CommandAction,
  readPassword,
} from '@mycelium/component/cli'
import { messageOf, toDo } from '@mycelium/interface/errors'
import { BACKUPS } from './backups/commands.ts'
import { storeLines } from './backups/describe.ts'
import { BRIDGE_COMMANDS, type BridgeView } from './commands.ts'
import { healthOf, listeningLine } from './describe.ts'

interface InviteOptions {
  readonly at?: string[]
  readonly port?: number
  readonly kind?: BridgeView['kind']
  readonly ttl?: number
  readonly replace?: boolean
}

interface ExportOptions {
  readonly as?: string
  readonly mbit?: number
  readonly streams?: number
  readonly grant?: string[]
  readonly node?: string
  readonly size?: number
  readonly dir?: string
}

type Accepted = Pick<InviteOptions, 'kind' | 'replace'> & { name: string; tokenFile?: string }
/** A bridge, or one of its exports or imports, that a command is about to remove. */
type Removed = { bridge: string; name: string; yes?: boolean }

/** The errors of a command or a node that has bridges without the package for backups. */
const NO_BACKUPS = ['ERR_MODULE_NOT_FOUND', UsageError.kind.code]

const run = clientOf(BRIDGE_COMMANDS)

/** Only the token goes to the standard output, so that it can be redirected to a file. */
export const invite: CommandAction<InviteOptions> = async (options, context, [name = '']) => {
  const { at, port, kind, ttl: ttlSeconds, replace } = options
  const input = { name, at, port, kind, ttlSeconds, replace }
  const result = await run('bridge.invite', input, context)
  if (context.isForPeople) {
    const until = new Date(result.expiresAtMs).toISOString().replace(/T(.{5}).*/, ' $1 UTC')
    context.note(listeningLine(result.bridge))
    context.note(`The token works once, until ${until}. Send it by a private channel.`)
    // Without the program's name, a command does not get this node's options.
    const command = replace ? '"bridge accept NAME --replace" or "recover"' : '"bridge accept NAME"'
    context.note(`The other network enters it with its command ${command}.`)
  }
  context.result('mycelium.bridge.invite/1', result, () => [result.token])
}

export async function readAcceptance(
  { tokenFile: file, ...rest }: Accepted,
  context: ActionContext,
) {
  const secret = await readPassword({ what: 'token', flag: '--token-file', file }, context)
  return { ...rest, token: secret.reveal() }
}

export async function checkRemove(given: Omit<Removed, 'name'>, context: ActionContext) {
  const { bridge } = given
  const losses = await Promise.all([ownLosses(bridge, context), storeLosses(bridge, context)])
  await checkAccepted(losses.flat(), given, context)
  return { name: bridge }
}

export async function checkUnexport({ bridge, name, yes }: Removed, context: ActionContext) {
  await checkAccepted(await storeLosses(bridge, context, name), { yes }, context)
  return { bridge, name }
}

export async function checkUnimport({ bridge, name, yes }: Removed, context: ActionContext) {
  // A node that cannot answer at all must cause an error, and no warning about its backups.
  await run('bridge.backups', {}, context)
  await checkAccepted(await ownLosses(bridge, context, name), { yes }, context)
  return { bridge, name }
}

/** @throws {UsageError} the user does not accept them */
async function checkAccepted(...given: Parameters<typeof acceptLosses>): Promise<void> {
  if (!(await acceptLosses(...given))) throw new UsageError('nothing was removed')
}

/** Describes the other network's backups that depend on a bridge, or on one of its exports. */
async function storeLosses(
  bridge: string,
  context: ActionContext,
  name?: string,
): Promise<string[]> {
  const { stores } = await run('bridge.backups', {}, context)
  return stores
    .filter((store) => store.bridge === bridge && store.export === (name ?? store.export))
    .map(
      (store) =>
        `${bridge} can no longer make or restore its backups in the store ${store.export}. ` +
        'Their directory stays here.',
    )
}

/** Describes this network's backups, if they depend on a bridge, or on one of its imports. */
async function ownLosses(bridge: string, context: ActionContext, name?: string): Promise<string[]> {
  let url: string
  try {
    const { BACKUP_COMMANDS } = await import('@mycelium/backup/component')
    const { target } = await clientOf(BACKUP_COMMANDS)('backup.show', {}, context)
    url = target?.url ?? ''
  } catch (error) {
    context.signal.throwIfAborted()
    if (NO_BACKUPS.includes(codeOf(error))) return []
    return [`this network's backups may depend on it, and cannot be checked: ${messageOf(error)}`]
  }
  const prefix = `bridge:${bridge}/`
  if (name === undefined ? !url.startsWith(prefix) : url !== prefix + name) return []
  return [
    toDo(
      `this network can no longer make or restore its backups at ${url}`,
      'mycelium backup to URL',
    ),
  ]
}

export const addExport: CommandAction<ExportOptions> = async (options, context, args) => {
  const [bridge = '', target = ''] = args
  const { as, mbit, streams, grant: grants } = options
  const store = { sizeMebibytes: options.size, node: options.node, folder: options.dir }
  const input = { bridge, target, as, mbit, streams, grants, ...store }
  const view = await run('bridge.export', input, context)
  // The directory and its usage tell whether this is the former store or a new one.
  const stores = target === BACKUPS && (await run('bridge.backups', {}, context))
  context.result('mycelium.bridge.export/1', view, () => [
    `${view.target} is exported to ${bridge} as ${view.name}: ${healthOf(view)}.`,
    ...(stores ? storeLines(stores, context.typed) : []),
  ])
}
