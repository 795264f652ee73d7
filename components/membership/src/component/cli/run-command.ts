import {
  clientOf,
  NODE_COMMANDS,
  type NodeCommands,
  type OptionsOf,
  type ResultOf,
} from '@mycelium/component'
import { type CommandContext, type NodeOptions, pathsOf } from '@mycelium/component/cli'

/** Runs a command on the node that the options select, with or without a daemon. */
export async function runCommand<Name extends keyof NodeCommands>(
  name: Name,
  input: OptionsOf<NodeCommands[Name]>,
  options: NodeOptions,
  { signal, offline }: CommandContext,
): Promise<ResultOf<NodeCommands[Name]>> {
  return await clientOf(NODE_COMMANDS)(name, input, { paths: pathsOf(options), signal, offline })
}
