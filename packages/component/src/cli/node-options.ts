import { join } from 'node:path'
import type { Command } from 'commander'
import { BRIDGE_PREFIX, REMOTE_PREFIX } from '../client/remote-target.ts'
import { UsageError } from '../errors.ts'
import { type Paths, resolvePaths } from '../machine/paths.ts'

/** The options that select a node. */
export interface NodeOptions {
  readonly dataDir?: string
  readonly configDir?: string
  /** The value of `--context`: the saved login of a remote network. */
  readonly loginContext?: string
}

/**
 * Marks commands that search for a node. It is a registered symbol because a component may bring
 * its own copy of this package.
 */
const SEEKS = Symbol.for('mycelium.seeks-node')

/** Adds the directory options to a command that targets any running node. See `findNode`. */
export function addNodeOptions(command: Command): Command {
  return addPlaceOptions(Object.assign(command, { [SEEKS]: true }))
}

/** Adds the directory options to a command that targets this machine's own node by default. */
export function addPlaceOptions(command: Command): Command {
  return command
    .option('--data-dir <dir>', "directory for the node's state and admin socket")
    .option('--config-dir <dir>', 'directory with config.yaml and config.d/*.yaml')
}

/** Returns whether the command targets whichever node is running, including a dev network. */
export function seeksNode(command: Command): boolean {
  return SEEKS in command
}

/**
 * Resolves the paths of the node that the options select.
 *
 * @throws {UsageError} if the socket path is too long
 */
export function pathsOf(options: NodeOptions): Paths {
  const { dataDir, configDir, loginContext } = options
  const paths = resolvePaths({
    isRoot: process.geteuid?.() === 0,
    environment: process.env,
    ...(dataDir !== undefined && { dataDir }),
    ...(configDir !== undefined && { configDir }),
  })
  if (loginContext === undefined) return paths
  if (isBridgeContext(loginContext)) return { ...paths, socket: `${loginContext}:${paths.socket}` }
  if (dataDir !== undefined) throw new UsageError('give either --context or --data-dir')
  return { ...paths, socket: REMOTE_PREFIX + contextFolderOf(options, loginContext) }
}

/** Returns whether a context is `bridge:NAME`, which needs a node on this machine. */
function isBridgeContext(name: string): boolean {
  return name.startsWith(BRIDGE_PREFIX) && /^[a-z0-9-]+$/.test(name.slice(BRIDGE_PREFIX.length))
}

/** Returns the directory of this user's contexts. Those of root are in its home directory too. */
export function contextsFolderOf({ configDir }: NodeOptions): string {
  const init = { isRoot: false, environment: process.env, ...(configDir && { configDir }) }
  return join(resolvePaths(init).configFolder, 'contexts')
}

/**
 * Returns the directory of one context.
 * @throws {UsageError} if the name is invalid
 */
export function contextFolderOf(options: NodeOptions, name: string): string {
  if (/^\w[\w-]{0,63}$/.test(name)) return join(contextsFolderOf(options), name)
  throw new UsageError('the name of a context must be 1 to 64 letters, digits, _ and -')
}
