/** The caller's side of streaming commands. Files are read here, with the caller's permissions. */
import type { OptionsOf, Paths } from '@mycelium/component'
import { type Caller, converse } from '@mycelium/component/conversation'
import type { AbortOptions } from '@mycelium/interface'
import type { OpenContent, ProjectSource } from '../core/project-source.ts'
import type { Commands, ProjectSettings, Result } from './commands.ts'
import type { CallerMessage, DaemonMessage } from './messages.ts'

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

/**
 * How long the daemon may send no heartbeat during a deploy. A booting guest can starve it, and
 * giving up would abort the deploy.
 */
const DEPLOY_SILENCE_MS_MAX = 120_000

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
  const readings = new Map<number, AsyncIterator<Uint8Array>>()
  try {
    return await callProject('project.deploy', inputOf(deployment), init, async (said, caller) => {
      if (!('id' in said)) return
      if (said.type === 'close') {
        await readings.get(said.id)?.return?.()
        readings.delete(said.id)
        return
      }
      const reading = readings.get(said.id) ?? deployment.open(said.content)[Symbol.asyncIterator]()
      readings.set(said.id, reading)
      const next = await reading.next()
      caller.beside(caller.send(next.done ? ({ type: 'end' } satisfies CallerMessage) : next.value))
    })
  } finally {
    for (const reading of readings.values()) await reading.return?.()
  }
}

function inputOf(deployment: Deployment): OptionsOf<Commands['project.deploy']> {
  const { source, namespace, wishes, defaults, isConfirmed } = deployment
  // SAFETY: the types differ only in `readonly` modifiers.
  return { name: source.name, source: source as never, namespace, wishes, defaults, isConfirmed }
}
