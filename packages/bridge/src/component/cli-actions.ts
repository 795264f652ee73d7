/** Implements the commands of cli.ts that are not plain. */
import { clientOf } from '@mycelium/component'
import {
  type CommandContext,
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

export const ACTIONS = {
  invite,
  accept,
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
