/** Lifts the sandbox of the node's systemd unit while Kubernetes is enabled. */
import { execFile } from 'node:child_process'
import { promisify } from 'node:util'
import { isRemote, NotReadyError, type Paths, socketIn } from '@mycelium/component'
import type { CommandContext } from '@mycelium/component/cli'
import { messageOf, toDo } from '@mycelium/interface/errors'
import { SANDBOX_REFUSAL } from './commands.ts'

export interface SandboxDeps extends Pick<CommandContext, 'signal' | 'note' | 'program'> {
  readonly paths: Paths
  readonly isRoot: boolean
  /** True if the drop-in that lifts the sandbox exists. */
  readonly isLifted: boolean
}

/** Runs `enable`. If only the sandbox prevents it, this lifts the sandbox and runs it again. */
export async function enableOutsideSandbox<Result>(
  enable: () => Promise<Result>,
  deps: SandboxDeps,
): Promise<Result> {
  try {
    return await enable()
  } catch (error) {
    if (!messageOf(error).startsWith(SANDBOX_REFUSAL) || !mayChangeUnit(deps)) throw error
  }
  deps.note("Pods cannot run in the service's sandbox. Lifting it, and restarting the daemon.")
  await runOwn(['install', '--systemd', '--kubernetes'], deps)
  try {
    await runOwn(['status', '--wait'], deps)
    return await enable()
  } catch (error) {
    // The daemon may have enabled Kubernetes all the same, so only the user can decide.
    deps.note('To put the sandbox back: mycelium install --systemd --no-kubernetes')
    throw error
  }
}

/** Puts the sandbox back, if {@link enableOutsideSandbox} has lifted it. */
export async function restoreSandbox(deps: SandboxDeps): Promise<void> {
  if (!deps.isLifted || !mayChangeUnit(deps)) return
  const result = await runOwn(['install', '--systemd', '--no-kubernetes', '-o', 'json'], deps)
  if ((JSON.parse(result) as { readonly isChanged?: boolean }).isChanged === true)
    deps.note('The service has its sandbox again, and its daemon restarts.')
}

function mayChangeUnit({ isRoot, paths, program }: SandboxDeps): boolean {
  return isRoot && program !== undefined && !isRemote(paths.socket)
}

/** Runs a command of this program for the same node, since the unit belongs to no component. */
async function runOwn(args: readonly string[], deps: SandboxDeps): Promise<string> {
  const { dataFolder, configFolder, socket } = deps.paths
  const [path = '', ...words] = deps.program?.().installed ?? []
  // That option also moves the socket. Without it, the environment gives the same directories.
  const data = socket === socketIn(dataFolder) ? ['--data-dir', dataFolder] : []
  const all = [...words, ...args, ...data, '--config-dir', configFolder]
  try {
    return (await promisify(execFile)(path, all, { signal: deps.signal })).stdout
  } catch (cause) {
    deps.signal.throwIfAborted()
    const [, why] = /^mycelium: (.*)$/m.exec((cause as { stderr?: string }).stderr ?? '') ?? []
    const failure = why ?? toDo('it failed', 'see mycelium status')
    throw new NotReadyError(`mycelium ${args.join(' ')}: ${failure}`, { cause })
  }
}
