import type { Command } from 'commander'
import { type Paths, resolvePaths } from '../paths.ts'

/** What every command about a node takes. */
export interface NodeOptions {
  readonly dataDir?: string
  readonly configDir?: string
}

/** Marks commands. Registered, for a component may bring its own copy of this package. */
const SEEKS = Symbol.for('mycelium.seeks-node')

/** Of a command for a node that runs, or may run: see `findNode`. */
export function addNodeOptions(command: Command): Command {
  return addPlaceOptions(Object.assign(command, { [SEEKS]: true }))
}

/** Of a command that is about this machine's own node unless another is named. */
export function addPlaceOptions(command: Command): Command {
  return command
    .option('--data-dir <dir>', "directory for the node's state and admin socket")
    .option('--config-dir <dir>', 'directory with config.yaml and config.d/*.yaml')
}

/** Is it for whichever node runs, a dev network too? */
export function seeksNode(command: Command): boolean {
  return SEEKS in command
}

/** @throws {UsageError} the path of the socket is too long */
export function pathsOf({ dataDir, configDir }: NodeOptions): Paths {
  return resolvePaths({
    isRoot: process.geteuid?.() === 0,
    environment: process.env,
    ...(dataDir !== undefined && { dataDir }),
    ...(configDir !== undefined && { configDir }),
  })
}
