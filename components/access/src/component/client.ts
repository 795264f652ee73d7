import { clientOf, type OptionsOf, type ResultOf } from '@mycelium/component'
import { type CommandContext, type NodeOptions, pathsOf } from '@mycelium/component/cli'
import { ACCESS_COMMANDS, type Commands } from './commands.ts'

/** An action of the command line. It returns its result for programs, and its lines for people. */
export type Action<Options = object> = (
  options: NodeOptions & Options,
  context: CommandContext,
) => Promise<readonly [value: object, lines: readonly string[]]>

export interface Named {
  readonly name: string
}

/** Runs a command in the node or the context that the options select. */
export function runCommand<Name extends keyof Commands>(
  name: Name,
  input: OptionsOf<Commands[Name]>,
  options: NodeOptions,
  { signal }: CommandContext,
): Promise<ResultOf<Commands[Name]>> {
  return clientOf(ACCESS_COMMANDS)(name, input, { paths: pathsOf(options), signal })
}
