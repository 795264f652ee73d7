import type { Advice } from './advice.ts'
import type { NodeStatus } from '../commands/node-commands.ts'
import type { Paths } from '../machine/paths.ts'
import type { TrustedKeys } from '../services/releases.ts'

/** Configuration values and their origin: a file path, an environment variable or a flag. */
export interface ConfigSource {
  readonly name: string
  readonly values: unknown
}

/** The flags of `up` that set configuration keys: parsed, and as a restart repeats them. */
export interface ConfigFlags {
  readonly sources: readonly ConfigSource[]
  readonly args: readonly string[]
}

/** The values of all settings. */
export type LocalConfig = { readonly listen: readonly string[] } & Readonly<Record<string, unknown>>

/**
 * The program that runs a command, with its configuration and its daemon. It is for the built-in
 * commands that prepare a machine before a daemon runs. Other commands ask the daemon.
 */
export interface LocalNode {
  /** The directory of the program's package. */
  readonly packageUrl: URL
  /** Returns the command line of the installed program, as a service has to name it. */
  serviceCommand(): readonly string[]
  /** Merges all sources of configuration. Rejects with `ERR_NODE_USAGE` if one is invalid. */
  configOf(paths: Paths, flags?: ConfigFlags): Promise<LocalConfig>
  /** Returns the files that the settings name. Rejects like {@link configOf}. */
  configuredPaths(paths: Paths): Promise<readonly string[]>
  /** Returns the names of the environment variables that set a key now. */
  configuredVariables(paths: Paths): Promise<readonly string[]>
  /** Returns a warning for each file or variable that looks like configuration but is not. */
  ignoredConfig(paths: Paths): Promise<readonly string[]>
  /** Stores defaults for this node only. Every other source of configuration overrides them. */
  writeDefaults(paths: Paths, values: Readonly<Record<string, unknown>>): Promise<void>
  /** Reads the keys whose releases this machine runs. */
  trustedKeysOf(paths: Paths): Promise<TrustedKeys>
  /** Parses a value of `releaseKeys`. Throws `UsageError`, which names `source`. */
  parseReleaseKeys(source: string, keys: readonly string[]): readonly string[]
  /** Returns what the components add to the closing lines of a first start. */
  adviceOf(paths: Paths, status: NodeStatus): Promise<readonly Advice[]>
  exitCodeOf(error: unknown): number
  /**
   * Runs the daemon in this process until the signal aborts.
   *
   * @param onStarted - reports on the node. If that is not ready yet, it returns the later report
   */
  run(
    init: {
      readonly paths: Paths
      readonly flags: ConfigFlags | undefined
      readonly signal: AbortSignal
    },
    onStarted: () => Promise<
      ((daemon: { readonly status: NodeStatus }) => Promise<void>) | undefined
    >,
  ): Promise<void>
}

/** Returns the node of a command's context, or rejects if the program is not `mycelium`. */
export async function localNodeOf(context: {
  localNode?(): Promise<LocalNode>
}): Promise<LocalNode> {
  if (context.localNode === undefined) throw new TypeError('this program has no node of its own')
  return await context.localNode()
}
