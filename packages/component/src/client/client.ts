import type { AbortOptions } from '@mycelium/interface'
import type { CommandSpecs, OptionsOf, ResultOf } from '../commands/command-spec.ts'
import { AlreadyRunningError, codeOf } from '../errors.ts'
import type { Paths } from '../machine/paths.ts'
import { askCommand, type AskOptions } from './ask.ts'
import { isRemote } from './remote-target.ts'
import { publishRequest } from './requests.ts'

/** Runs a command in this process, without a daemon. */
export type Offline = (
  name: string,
  input: unknown,
  init: { readonly paths: Paths } & AbortOptions,
) => Promise<unknown>

/**
 * A client's options. Without `offline`, which a command's context provides, only a daemon is
 * tried.
 */
export type ClientInit = AskOptions &
  (
    | { readonly paths: Pick<Paths, 'socket'>; readonly offline?: undefined }
    | { readonly paths: Paths; readonly offline: Offline }
  )

/**
 * Runs a command in the daemon if one is running, or else in this process if the command allows it.
 * Rejects as the command does, with `ERR_NODE_NOT_RUNNING` if it needs a daemon, `ERR_NODE_SILENT`
 * if the daemon does not respond, and `ERR_NODE_ALREADY_RUNNING` if the daemon must be stopped
 * first.
 */
export type Client<Specs extends CommandSpecs> = <Name extends keyof Specs & string>(
  name: Name,
  input: OptionsOf<Specs[Name]>,
  init: ClientInit,
) => Promise<ResultOf<Specs[Name]>>

/** Returns a typed client for a set of commands. */
export function clientOf<Specs extends CommandSpecs>(specs: Specs): Client<Specs> {
  const execute: Client<CommandSpecs> = async (name, input, init) => {
    const { where = 'daemon', silenceMs } = specs[name] ?? {}
    const { socket } = init.paths
    const options = { ...(silenceMs !== undefined && { silenceMs }), ...init }
    if (where === 'daemon' || init.offline === undefined || isRemote(socket)) {
      return await askCommand(socket, name, input, options)
    }
    if (where === 'either') {
      try {
        return await askCommand(socket, name, input, options)
      } catch (error) {
        if (!isNotRunning(error)) throw error
      }
    } else if (await isRunning(socket, init)) {
      throw new AlreadyRunningError(socket)
    }
    return await init.offline(name, input, init)
  }
  const client: Client<CommandSpecs> = async (name, input, init) => {
    const answer = execute(name, input, init)
    publishRequest({ socket: init.paths.socket, name, waitsFor: specs[name]?.waitsFor, answer })
    return await answer
  }
  // SAFETY: the node returns what the command's specification declares.
  return client as Client<Specs>
}

async function isRunning(socket: string, options: AskOptions): Promise<boolean> {
  try {
    await askCommand(socket, 'log.level', {}, options)
    return true
  } catch (error) {
    return !isNotRunning(error)
  }
}

const isNotRunning = (error: unknown): boolean => codeOf(error) === 'ERR_NODE_NOT_RUNNING'
