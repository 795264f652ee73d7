/** The caller's side of streaming commands. Files are read here, with the caller's permissions. */
import type { OptionsOf, Paths } from '@mycelium/component'
import { type Caller, converse } from '@mycelium/component/conversation'
import type { AbortOptions } from '@mycelium/interface'
import { DEPLOY_SILENCE_MS_MAX } from '../constants.ts'
import type { OpenContent, ProjectSource } from '../core/model/project-source.ts'
import type { Commands, ProjectSettings, Result } from './commands.ts'
import { ContentServer } from './content-server.ts'
import type { DaemonMessage } from './messages.ts'

export interface ProjectCallInit extends AbortOptions {
  readonly paths: Pick<Paths, 'socket'>
  readonly onProgress?: (line: string) => void
}

export interface Deployment {
  readonly source: ProjectSource
  readonly namespace?: string | undefined
  /** Explicit settings. Those that are absent keep their current values. */
  readonly wishes?: ProjectSettings
  /** Fallback settings, which apply only to a new project. */
  readonly defaults?: ProjectSettings
  /** True if the user confirms the plan, which a change to `survive: 'restart'` needs. */
  readonly isConfirmed?: boolean
}

/** Runs a streaming command in the daemon, and rejects with its error if it fails. */
export async function callProject<
  Name extends Exclude<keyof Commands, 'project.list' | 'project.https'>,
>(
  name: Name,
  input: OptionsOf<Commands[Name]>,
  { paths, signal, onProgress }: ProjectCallInit,
  onMessage?: (message: DaemonMessage | Uint8Array, caller: Caller) => Promise<void> | void,
): Promise<Result<Name>> {
  const take = async (given: unknown, caller: Caller): Promise<void> => {
    const message = given as DaemonMessage | Uint8Array
    if ('type' in message && message.type === 'progress') onProgress?.(message.line)
    else await onMessage?.(message, caller)
  }
  const patience = name.startsWith('project.deploy') && { silenceMs: DEPLOY_SILENCE_MS_MAX }
  const options = { ...(signal && { signal }), ...patience, onMessage: take }
  // SAFETY: the daemon's result follows the command's specification.
  return (await converse(paths.socket, { name, input }, options)) as Result<Name>
}

export async function planProject(
  deployment: Deployment,
  init: ProjectCallInit,
): Promise<Result<'project.plan'>> {
  return await callProject('project.plan', inputOf(deployment), init)
}

/** Deploys a project, and serves the daemon's requests for file contents. */
export async function deployProject(
  deployment: Deployment & { readonly open: OpenContent },
  init: ProjectCallInit,
): Promise<Result<'project.deploy'>> {
  await using contents = new ContentServer(deployment.open)
  return await callProject('project.deploy', inputOf(deployment), init, async (said, caller) => {
    const answer = await contents.answer(said)
    if (answer) caller.beside(caller.send(answer))
  })
}

function inputOf(deployment: Deployment): OptionsOf<Commands['project.deploy']> {
  const { source, namespace, wishes, defaults, isConfirmed } = deployment
  // SAFETY: the types differ only in `readonly` modifiers.
  return { name: source.name, source: source as never, namespace, wishes, defaults, isConfirmed }
}
