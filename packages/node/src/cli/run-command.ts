import {
  type AskOptions,
  clientOf,
  NODE_COMMANDS,
  type NodeCommands,
  type Offline,
  type OptionsOf,
  type Paths,
  type ResultOf,
} from '@mycelium/component'

/** Runs a command without a daemon. The import is lazy, so that clients of a daemon skip libp2p. */
export const offline: Offline = async (name, input, init) =>
  await (await import('./offline.ts')).executeOffline(name, input, init)

/** Runs one of the node's own commands, with or without a daemon. See `Client`. */
export async function runCommand<Name extends keyof NodeCommands>(
  name: Name,
  input: OptionsOf<NodeCommands[Name]>,
  init: { readonly paths: Paths } & AskOptions,
): Promise<ResultOf<NodeCommands[Name]>> {
  return await clientOf(NODE_COMMANDS)(name, input, { ...init, offline })
}
