import { access, readdir, readFile } from 'node:fs/promises'
import { join } from 'node:path'
import { isAnswering } from '@mycelium/interface/net'
import { BRIDGE_PREFIX } from '../client/remote-target.ts'
import { chooseNode } from '../core/choose-node.ts'
import { decodeText, unquoted } from '../core/typed-text.ts'
import type { Paths } from '../machine/paths.ts'
import type { CommandContext } from './context.ts'
import { findDevNetworks, hasForeignNetwork } from './dev-networks.ts'
import { contextsFolderOf, type NodeOptions, pathsOf } from './node-options.ts'

/** The file among the contexts that names the one in use. */
export const CURRENT_CONTEXT_FILE = '.current'

/**
 * Chooses the node for a command whose options name none: the context of `MYCELIUM_CONTEXT`, the
 * node in the default directories, the only running dev network, or else the current context.
 *
 * Rejects with `ERR_NODE_USAGE` if several dev networks are candidates.
 */
export async function findNode<Options extends NodeOptions>(
  options: Options,
  { hint }: Pick<CommandContext, 'hint'>,
): Promise<Options> {
  if (options.loginContext?.startsWith(BRIDGE_PREFIX)) {
    // A bridge is reached through a node on this machine.
    const { dataDir } = await findNode<NodeOptions>(withoutContext(options), { hint })
    return dataDir === undefined ? options : { ...options, dataDir }
  }
  if ((options.loginContext ?? options.dataDir) !== undefined) return options
  const variable = unquoted(process.env['MYCELIUM_CONTEXT'] ?? '')
  if (variable !== '') return { ...options, loginContext: variable }
  if (isNamed(options)) return options
  const devNetworks = await findDevNetworks()
  if (devNetworks.length === 0) {
    const loginContext = await currentContext(options)
    if (loginContext && (await stateOfOwn(pathsOf(options))) === 'none')
      return { ...options, loginContext }
    if (await hasForeignNetwork())
      hint('another user runs a dev network here, which only that user can access')
    return options
  }
  const chosen = chooseNode({ own: await stateOfOwn(pathsOf(options)), devNetworks })
  if (chosen.hint !== undefined) hint(chosen.hint)
  return chosen.dataDir === undefined ? options : { ...options, dataDir: chosen.dataDir }
}

/**
 * Returns whether commands without `--data-dir` would find a dev network, if it is the only one.
 */
export async function isFound(): Promise<boolean> {
  return !isNamed({}) && (await stateOfOwn(pathsOf({}))) === 'none'
}

/** Returns the name of the context that commands use on a machine without a node, if any. */
export async function currentContext(options: NodeOptions): Promise<string | undefined> {
  try {
    return decodeText(await readFile(join(contextsFolderOf(options), CURRENT_CONTEXT_FILE))).trim()
  } catch {
    return undefined // this user has never logged in, or has no home directory
  }
}

/** Returns whether `init` or `join` has created a network member in this directory. */
export async function hasMember(dataFolder: string): Promise<boolean> {
  return await isThere(access(join(dataFolder, 'identity/certificate')))
}

function withoutContext({ loginContext: _, ...others }: NodeOptions): NodeOptions {
  return others
}

function isNamed({ dataDir, configDir }: NodeOptions): boolean {
  return (dataDir ?? configDir ?? process.env['MYCELIUM_DATA_DIR']) !== undefined
}

async function stateOfOwn(paths: Paths): Promise<'running' | 'configured' | 'none'> {
  const { socket, dataFolder, configFolder } = paths
  if (await isAnswering(socket)) return 'running'
  const hasFile = isThere(access(join(configFolder, 'config.yaml')))
  const more = readdir(join(configFolder, 'config.d'))
  const isConfigured = await Promise.all([hasMember(dataFolder), hasFile, isThere(more)])
  return isConfigured.includes(true) ? 'configured' : 'none'
}

/** Returns whether a path exists, given an access to it. A permission error counts as existing. */
async function isThere(attempt: Promise<unknown>): Promise<boolean> {
  return await attempt.then(
    () => true,
    ({ code }: NodeJS.ErrnoException) => code !== 'ENOENT' && code !== 'ENOTDIR',
  )
}
