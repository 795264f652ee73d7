import type { Command } from 'commander'
import { type Paths, resolvePaths } from '../paths.ts'

/** The options that select a node. */
export interface NodeOptions {
  readonly dataDir?: string
  readonly configDir?: string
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
export function pathsOf({ dataDir, configDir }: NodeOptions): Paths {
  return resolvePaths({
    isRoot: process.geteuid?.() === 0,
    environment: process.env,
    ...(dataDir !== undefined && { dataDir }),
    ...(configDir !== undefined && { configDir }),
  })
}
