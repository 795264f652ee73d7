import type { Command } from 'commander'
import type { Offline } from '../client/client.ts'
import type { LocalNode } from './local-node.ts'

/** The values of `--output`. */
export type OutputFormat = 'table' | 'json' | 'yaml'

/** The output streams of the command line. `process` satisfies this type. */
export interface Streams {
  readonly stdout: { write(text: string): unknown }
  readonly stderr: { write(text: string): unknown }
}

/**
 * What each command receives besides its own options. The members that print escape control
 * characters, so a command passes them text of any origin. See `asRaw` for the exception.
 */
export interface CommandContext {
  /** Aborts when the program should exit. See `untilEnd`. */
  readonly signal: AbortSignal
  /** Lets a {@link Client} run a command in this process when no daemon is running. */
  readonly offline: Offline
  /** True if the output is for people rather than for programs. */
  readonly isForPeople: boolean
  /** True if the output goes to a terminal, so lines may be redrawn. */
  readonly isLive: boolean
  /**
   * Returns this program's version, and the command line that starts the installed program. That
   * one verifies the release which an upgrade has brought, and hands over to it.
   */
  program?(): { readonly version: string; readonly installed: readonly string[] }
  /** Loads this program's configuration and daemon. See `localNodeOf`. */
  localNode?(): Promise<LocalNode>
  /** Prints a line of the result to standard output. */
  print(line: string): void
  /**
   * Prints the final result in the `--output` format: `value` for programs (`schema` names its
   * shape and version), or the lines of `table` for people.
   */
  result(schema: string, value: object, table: () => readonly string[]): void
  /**
   * Prints a progress line to standard output, or to standard error if the output is for a program.
   */
  progress(line: string): void
  /** Prints a remark for people, always to standard error. */
  note(line: string): void
  /**
   * Rewrites each `mycelium COMMAND` in the text into the form that this user has to type.
   *
   * @param dataDir - the data directory of the node in question.
   * @default the one that the command was given
   */
  typed(text: string, dataDir?: string): string
  /** Like {@link note}, but prints only once, and only to a terminal. */
  hint(line: string): void
}

/** Runs a command. Resolves to its exit code, or rejects with an error that fits on one line. */
export type Action<Options> = (options: Options, context: CommandContext) => Promise<number>

/** Wraps an {@link Action} as a Commander action callback. */
export type Act = <Options>(
  action: Action<Options>,
) => (...given: readonly unknown[]) => Promise<void>

/** Adds a command to `program`. */
export type AddCommand = (program: Command, act: Act) => void
