/** Implements the commands that data-commands.ts declares. */
import { EXIT_OK, UsageError } from '@mycelium/component'
import { asRaw, type CommandContext, type NodeOptions } from '@mycelium/component/cli'
import { parseDataPath } from '../../core/copy-plan.ts'
import { PATH_FORMS } from '../../core/path-forms.ts'
import { envLine } from '../../core/read/variables.ts'
import { callProject } from '../client.ts'
import type { Input } from '../commands.ts'
import { copyFromProject, copyToProject } from './copy.ts'
import { fileLines, renderBytes, volumeLines } from './data-lines.ts'
import { initOf } from './project-actions.ts'

export interface DataOptions extends NodeOptions {
  readonly followLink?: true
  readonly recursive?: true
}

type Action = (
  args: readonly string[],
  options: DataOptions,
  context: CommandContext,
) => Promise<number>

function placeOf(text: string): Input<'project.files'> | undefined {
  const parsed = parseDataPath(text)
  if (parsed === undefined) return undefined
  const { project: name, ...place } = parsed
  return { name, ...place }
}

function requirePlace(text: string): Input<'project.files'> {
  const place = placeOf(text)
  if (place === undefined) throw new UsageError(`${text} is not of the form ${PATH_FORMS}`)
  return place
}

const cp: Action = async ([source = '', destination = ''], options, context) => {
  if (source === '' || destination === '') throw new UsageError('a path must not be empty')
  const [from, to] = [placeOf(source), placeOf(destination)]
  const init = {
    ...initOf(options, context),
    followsLink: options.followLink === true,
    note: context.note,
  }
  let bytes: number
  if (from && !to) bytes = await copyFromProject(from, destination, init)
  else if (to && !from) bytes = await copyToProject(source, to, init)
  else {
    const remedy = from ? '. To do: join two commands with a pipe, and give - to each' : ''
    throw new UsageError(`exactly one of the two paths must be ${PATH_FORMS}${remedy}`)
  }
  if (destination !== '-') {
    context.result('mycelium.project.copy/1', { source, destination, bytes }, () => [
      `Copied ${renderBytes(bytes)} to ${destination}`,
    ])
  }
  return EXIT_OK
}

const ls: Action = async ([path = ''], options, context) => {
  const result = await callProject('project.files', requirePlace(path), initOf(options, context))
  context.result('mycelium.project.files/1', result, () => fileLines(result))
  return EXIT_OK
}

const rm: Action = async ([path = ''], options, context) => {
  const input = { ...requirePlace(path), isRecursive: options.recursive === true }
  await callProject('project.remove-files', input, initOf(options, context))
  context.result('mycelium.project.remove-files/1', { path }, () => [`Removed ${path}`])
  return EXIT_OK
}

const volumes: Action = async ([name = ''], options, context) => {
  const result = await callProject('project.volumes', { name }, initOf(options, context))
  context.result('mycelium.project.volumes/1', result, () => volumeLines(name, result))
  return EXIT_OK
}

const deleteVolume: Action = async ([name = '', volume = ''], options, context) => {
  const init = initOf(options, context)
  const result = await callProject('project.remove-volume', { name, volume }, init)
  context.result('mycelium.project.remove-volume/1', result, () => [
    `The volume ${result.volume} and its data are deleted.`,
  ])
  return EXIT_OK
}

const passwords: Action = async ([name = ''], options, context) => {
  const result = await callProject('project.passwords', { name }, initOf(options, context))
  context.result('mycelium.project.passwords/1', result, () =>
    asRaw(Object.entries(result.passwords).map(envLine).sort()),
  )
  return EXIT_OK
}

/** The actions, by command name. */
export const DATA_ACTIONS = {
  cp,
  ls,
  rm,
  volumes,
  'delete-volume': deleteVolume,
  passwords,
} as const
