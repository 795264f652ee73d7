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

/** Libp2p and what else a node is made of: not for who only asks a daemon. */
export const offline: Offline = async (name, input, init) =>
  await (await import('./offline.ts')).executeOffline(name, input, init)

/** A command of the node itself, with or without a daemon: see `Client`. */
export async function runCommand<Name extends keyof NodeCommands>(
  name: Name,
  input: OptionsOf<NodeCommands[Name]>,
  init: { readonly paths: Paths } & AskOptions,
): Promise<ResultOf<NodeCommands[Name]>> {
  return await clientOf(NODE_COMMANDS)(name, input, { ...init, offline })
}
