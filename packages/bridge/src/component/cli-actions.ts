/** Implements the commands that cli.ts declares. */
import { clientOf } from '@mycelium/component'
import {
  type CommandContext,
  type NodeOptions,
  pathsOf,
  readPassword,
} from '@mycelium/component/cli'
import { STORE_ACTIONS } from './backups/cli-actions.ts'
import { BACKUPS } from './backups/commands.ts'
import { BRIDGE_COMMANDS, type BridgeView } from './commands.ts'
import { bridgeLines, healthOf, listeningLine, usersOf } from './describe.ts'

interface Options extends NodeOptions {
  readonly bridge: string
  /** The second argument: a target, or the name of an export. */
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
  readonly for?: string[]
  readonly listen?: string
  readonly node?: string | string[]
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

const OWN_ACTIONS = {
  invite,
  accept,
  list: async (options, context) => {
    const result = await run('bridge.list', {}, via(options, context))
    const none = 'There is no bridge. To create one: mycelium bridge invite NAME --at HOST:PORT'
    const lines = result.bridges.flatMap((view) => ['', ...bridgeLines(view)]).slice(1)
    return [result, (lines.length > 0 ? lines : [none]).map((line) => context.typed(line))]
  },
  export: async (options, context) => {
    const { bridge, subject: target, as, mbit, streams, grant: grants } = options
    const store = {
      sizeMebibytes: options.size,
      node: options.node?.toString(),
      folder: options.dir,
    }
    const input = { bridge, target, as, mbit, streams, grants, ...store }
    const view = await run('bridge.export', input, via(options, context))
    const line = `${view.target} is exported to ${bridge} as ${view.name}: ${healthOf(view)}.`
    // The directory and its usage tell whether this is the former store or a new one.
    const [, stores = []] = target === BACKUPS ? await STORE_ACTIONS.backups(options, context) : []
    return [view, [line, ...stores]]
  },
  unexport: async (options, context) => {
    const { bridge, subject: name } = options
    const result = await run('bridge.unexport', { bridge, name }, via(options, context))
    return [result, [`The export ${name} is withdrawn from ${bridge}.`]]
  },
  import: async (options, context) => {
    const { bridge, subject: name, for: projects, port, listen, node = [] } = options
    const input = { bridge, name, projects, port, listen, nodes: [node].flat() }
    const view = await run('bridge.import', input, via(options, context))
    return [view, [`${name} of ${bridge} is open ${usersOf(bridge, view)}.`]]
  },
  unimport: async (options, context) => {
    const { bridge, subject: name } = options
    const result = await run('bridge.unimport', { bridge, name }, via(options, context))
    return [result, [`${name} of ${bridge} is no longer imported.`]]
  },
  set: async (options, context) => {
    const { bridge: name, kind, at } = options
    const result = await run('bridge.set', { name, kind, at }, via(options, context))
    return [result, [`The bridge ${name} is changed.`]]
  },
  remove: async (options, context) => [
    await run('bridge.remove', { name: options.bridge }, via(options, context)),
    [`The bridge ${options.bridge} is removed. The other network should remove its side too.`],
  ],
} satisfies Record<string, Action>

export const ACTIONS = { ...OWN_ACTIONS, ...STORE_ACTIONS }
