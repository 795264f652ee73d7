/** Implements the commands that data-commands.ts declares. */
import { existsSync } from 'node:fs'
import { mkdir, readdir, writeFile } from 'node:fs/promises'
import { dirname, join } from 'node:path'
import { ConflictError, EXIT_FAILED, UsageError } from '@mycelium/component'
import { acceptLosses, asRaw, type CommandAction } from '@mycelium/component/cli'
import { parseDataPath } from '../../core/data/copy-plan.ts'
import { PATH_FORMS } from '../../core/data/path-forms.ts'
import { callProject } from '../client.ts'
import type { Input } from '../commands.ts'
import { originalFile } from '../schemas/data-commands.ts'
import { copyFromProject, copyToProject } from './copy.ts'
import { renderBytes } from './data-lines.ts'
import { initOf } from './project-actions.ts'

interface DataOptions {
  readonly followLink?: true
  readonly recursive?: true
  readonly yes?: true
}

type Action = CommandAction<DataOptions>

function placeOf(text: string): Input<'project.files'> | undefined {
  const parsed = parseDataPath(text)
  if (parsed === undefined) return undefined
  const { project: name, ...place } = parsed
  return { name, ...place }
}

export function requirePlace({ path }: { readonly path: string }): Input<'project.files'> {
  const place = placeOf(path)
  if (place === undefined) throw new UsageError(`${path} is not of the form ${PATH_FORMS}`)
  return place
}

export const cp: Action = async (options, context, [source = '', destination = '']) => {
  if (source === '' || destination === '') throw new UsageError('a path must not be empty')
  const [from, to] = [placeOf(source), placeOf(destination)]
  const init = { ...initOf(context), followsLink: options.followLink === true, note: context.note }
  let bytes: number
  if (from && !to) bytes = await copyFromProject(from, destination, init)
  else if (to && !from) bytes = await copyToProject(source, to, init)
  else {
    const remedy = from ? 'join two commands with a pipe, and give - to each' : undefined
    throw new UsageError(`exactly one of the two paths must be ${PATH_FORMS}`, { remedy })
  }
  if (destination !== '-') {
    context.result('mycelium.project.copy/1', { source, destination, bytes }, () => [
      `Copied ${renderBytes(bytes)} to ${destination}`,
    ])
  }
}

export const rm: Action = async (options, context, [path = '']) => {
  const input = { ...requirePlace({ path }), isRecursive: options.recursive === true }
  const remove = (sparesShares: boolean) =>
    callProject('project.remove-files', { ...input, sparesShares }, initOf(context))
  if ((await remove(options.yes !== true)).isSpared) {
    const loss =
      `${path} is on a share, so this deletes its files from the NAS. ` +
      'No snapshot or backup of the project has them.'
    if (!(await acceptLosses([loss], options, context))) {
      context.print('Nothing was done.')
      return EXIT_FAILED
    }
    await remove(false)
  }
  context.result('mycelium.project.remove-files/1', { path }, () => [`Removed ${path}`])
}

export const compose: Action = async (options, context, [name = '', folder]) => {
  const result = await callProject('project.file', { name }, initOf(context))
  const { files, uploaded } = result
  if (files[0] === undefined)
    throw new UsageError(`${name} has no Compose file on its disk, until a deploy has succeeded`)
  const { text } = files[0]
  if (folder === undefined)
    return context.result('mycelium.project.file/1', result, () =>
      asRaw(text.trimEnd().split('\n')),
    )
  // The paths come from a guest, by way of a node that may be another person's.
  if (!files.every((file) => originalFile.safeParse(file).success))
    throw new UsageError(`${name} names a file outside its directory, so nothing was written`)
  const taken = files.map(({ path }) => join(folder, path)).find(existsSync)
  if (taken) throw new ConflictError(`${taken} exists`, { remedy: 'name another directory' })
  // In a home directory, a name such as .ssh/config would take effect.
  if (existsSync(folder) && (await readdir(folder)).length > 0) {
    const names = files.map(({ path }) => path).join(', ')
    const risk = `${folder} is in use, and gets files whose names the project has chosen: ${names}`
    if (!(await acceptLosses([risk], options, context))) return EXIT_FAILED
  }
  for (const { path, text } of files) {
    await mkdir(dirname(join(folder, path)), { recursive: true })
    await writeFile(join(folder, path), text, { flag: 'wx', mode: 0o600 })
  }
  context.result('mycelium.project.file/1', result, () => [
    `Wrote ${files.map(({ path }) => path).join(', ')} to ${folder}.`,
    ...(uploaded.length > 0
      ? [`Before you deploy them, add these from a backup or with cp: ${uploaded.join(', ')}`]
      : []),
  ])
}
