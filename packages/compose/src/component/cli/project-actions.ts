/** Implements the commands that project-commands.ts declares. */
import { stripVTControlCharacters } from 'node:util'
import { clientOf, EXIT_FAILED, EXIT_OK, UsageError } from '@mycelium/component'
import {
  type ActionContext,
  asRaw,
  type CommandAction,
  type CommandContext,
  inOneLine,
  type PlainLines,
} from '@mycelium/component/cli'
import type { Command } from 'commander'
import { callProject, type ProjectCallInit } from '../client.ts'
import { type Commands, type Input, PROJECT_COMMANDS, type Result } from '../commands.ts'
import { projectLines } from '../status/project-lines.ts'
import { targetAmong } from './exec-target.ts'
import { drained, execute } from './terminal.ts'
import { check, checkUpdateOptions, schedule, type UpdateOptions } from './update-actions.ts'

type LogsOptions = Pick<Input<'project.logs'>, 'follow' | 'tail'>
type ExecOptions = Pick<Input<'project.exec'>, 'user' | 'workdir' | 'oneOff' | 'entrypoint'> & {
  readonly terminal: boolean
}

const NONE = 'There are no projects. In a directory with a Compose file, run: mycelium deploy'
const PROCESSES = 'WASI modules run as processes. To see them, run: mycelium process list'

export function initOf({ paths, signal, note }: ActionContext): ProjectCallInit {
  return { paths, signal, onProgress: note }
}

export const listLines: PlainLines<Commands['project.list']> = (result, typed, { name }) => {
  const lines = result.projects.length === 0 ? [NONE] : result.projects.flatMap(projectLines)
  if (result.hasProcesses && name === undefined) lines.push(PROCESSES)
  return lines.map((line) => typed(line))
}

export const logs: CommandAction<LogsOptions> = async (
  options,
  context,
  [name = '', ...services],
) => {
  const input = { ...options, name, services }
  await callProject('project.logs', input, initOf(context), async (message) => {
    if (!('service' in message)) return
    const { service, stream, line } = message
    context.result('mycelium.project.log/1', { service, stream, line }, () =>
      asRaw([plain(services.length === 1 ? line : `${service} | ${line}`)]),
    )
    await drained(process.stdout, context)
  })
}

/** Removes a log line's control sequences, which a pager would pass on. Only tabs stay raw. */
function plain(line: string): string {
  return stripVTControlCharacters(line).replace(/\r$/, '').split('\t').map(inOneLine).join('\t')
}

export const exec: CommandAction<ExecOptions> = async (given, context, _, command) => {
  const { terminal, ...options } = given
  const [name = '', service = '', ...words] = withSeparator(command)
  if (words.length === 0) throw new UsageError("missing required argument 'command'")
  const init = initOf(context)
  const target =
    service === '--'
      ? targetAmong(await servicesOf(name, init), words)
      : { service, command: words }
  return await execute({ ...options, name, ...target }, { ...init, mayHaveTerminal: terminal })
}

/** Returns the arguments of `exec`, with a `--` after the project, which Commander drops. */
function withSeparator({ args, parent }: Command): readonly string[] {
  // SAFETY: Commander keeps the words that it has parsed, but does not declare that.
  const { rawArgs } = parent as unknown as { readonly rawArgs: readonly string[] }
  const isAfterProject =
    rawArgs.includes('--') && rawArgs.indexOf('--') === rawArgs.length - args.length
  return isAfterProject ? args.toSpliced(1, 0, '--') : args
}

async function servicesOf(name: string, init: ProjectCallInit): Promise<readonly string[]> {
  const { projects } = await clientOf(PROJECT_COMMANDS)('project.list', { name }, init)
  return projects.flatMap(({ services }) => services.map((one) => one.name))
}

/** Describes a project after a restart, a stop, a start or an update. */
export function changeLines(
  { project, changes }: Result<'project.restart'>,
  typed: CommandContext['typed'],
): string[] {
  return [...changes, ...projectLines(project)].map((line) => typed(line))
}

export const update: CommandAction<UpdateOptions> = async (options, context, [name]) => {
  checkUpdateOptions(name, options)
  const init = initOf(context)
  if (options.schedule !== undefined || name === undefined)
    return await schedule(name, options, init, context)
  if (options.check) return await check(name, options, init, context)
  const result = await callProject('project.update', { ...options, name }, init)
  context.result('mycelium.project.update/1', result, () => [
    ...(result.changes.length === 0 ? ['Everything is up to date.'] : []),
    ...changeLines(result, context.typed),
  ])
  return result.project.state === 'degraded' ? EXIT_FAILED : EXIT_OK
}
