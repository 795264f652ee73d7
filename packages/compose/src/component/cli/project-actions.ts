/** Implements the commands that project-commands.ts declares. */
import { stripVTControlCharacters } from 'node:util'
import { clientOf, EXIT_FAILED, EXIT_OK, UsageError } from '@mycelium/component'
import {
  asRaw,
  type CommandContext,
  inOneLine,
  type NodeOptions,
  pathsOf,
} from '@mycelium/component/cli'
import { callProject, type ProjectCallInit } from '../client.ts'
import { PROJECT_COMMANDS } from '../commands.ts'
import { projectLines } from '../status/project-lines.ts'
import { targetAmong } from './exec-target.ts'
import { drained, execute } from './terminal.ts'
import { check, checkUpdateOptions, schedule, type UpdateOptions } from './update-actions.ts'

export interface Options extends NodeOptions, UpdateOptions {
  readonly follow?: boolean
  readonly tail?: number
  readonly terminal?: boolean
  readonly user?: string
  readonly workdir?: string
  readonly oneOff?: boolean
  readonly entrypoint?: string
  readonly volumes?: boolean
}

type Action = (
  args: readonly string[],
  options: Options,
  context: CommandContext,
) => Promise<number>

const NONE = 'There are no projects. In a directory with a Compose file, run: mycelium deploy'
const PROCESSES = 'WASI modules run as processes. To see them, run: mycelium process list'

export function initOf(options: NodeOptions, { signal, note }: CommandContext): ProjectCallInit {
  return { paths: pathsOf(options), signal, onProgress: note }
}

const ps: Action = async ([name], options, context) => {
  const result = await clientOf(PROJECT_COMMANDS)(
    'project.list',
    { name, withUsage: true },
    initOf(options, context),
  )
  const lines = result.projects.length === 0 ? [NONE] : result.projects.flatMap(projectLines)
  if (result.hasProcesses && name === undefined) lines.push(PROCESSES)
  context.result('mycelium.project.list/1', result, () => lines.map((line) => context.typed(line)))
  return EXIT_OK
}

const logs: Action = async ([name = '', ...services], options, context) => {
  const input = { ...options, name, services }
  await callProject('project.logs', input, initOf(options, context), async (message) => {
    if (!('service' in message)) return
    const { service, stream, line } = message
    context.result('mycelium.project.log/1', { service, stream, line }, () =>
      asRaw([plain(services.length === 1 ? line : `${service} | ${line}`)]),
    )
    await drained(process.stdout, context)
  })
  return EXIT_OK
}

/** Removes a log line's control sequences, which a pager would pass on. Only tabs stay raw. */
function plain(line: string): string {
  return stripVTControlCharacters(line).replace(/\r$/, '').split('\t').map(inOneLine).join('\t')
}

const exec: Action = async (
  [name = '', service = '', ...words],
  { terminal, ...options },
  context,
) => {
  if (words.length === 0) throw new UsageError("missing required argument 'command'")
  const init = initOf(options, context)
  const target =
    service === '--'
      ? targetAmong(await servicesOf(name, init), words)
      : { service, command: words }
  return await execute(
    { ...options, name, ...target },
    { ...init, mayHaveTerminal: terminal === true },
  )
}

async function servicesOf(name: string, init: ProjectCallInit): Promise<readonly string[]> {
  const { projects } = await clientOf(PROJECT_COMMANDS)('project.list', { name }, init)
  return projects.flatMap(({ services }) => services.map((one) => one.name))
}

function change(word: 'restart' | 'stop' | 'start' | 'update'): Action {
  return async ([name = '', ...services], options, context) => {
    const result = await callProject(
      `project.${word}`,
      { ...options, name, services },
      initOf(options, context),
    )
    const { project, changes } = result
    const done = word === 'update' && changes.length === 0 ? ['Everything is up to date.'] : changes
    context.result(`mycelium.project.${word}/1`, result, () =>
      [...done, ...projectLines(project)].map((line) => context.typed(line)),
    )
    return word !== 'stop' && project.state === 'degraded' ? EXIT_FAILED : EXIT_OK
  }
}

const update: Action = async ([name], options, context) => {
  checkUpdateOptions(name, options)
  const init = initOf(options, context)
  if (options.schedule !== undefined || name === undefined)
    return await schedule(name, options, init, context)
  if (options.check) return await check(name, options, init, context)
  return await change('update')([name], options, context)
}

const rm: Action = async ([name = ''], options, context) => {
  const result = await callProject('project.remove', { ...options, name }, initOf(options, context))
  context.result('mycelium.project.remove/1', result, () => [`${name} and its data are removed.`])
  return EXIT_OK
}

/** The actions, by command name. */
export const ACTIONS = {
  ps,
  logs,
  exec,
  rm,
  restart: change('restart'),
  stop: change('stop'),
  start: change('start'),
  update,
} as const
