/** Collects what is uploaded besides the project directory: imports, and a template's files. */
import { realpath } from 'node:fs/promises'
import { basename, dirname, join, relative, resolve } from 'node:path'
import { advise, prefixed } from '@mycelium/interface/errors'
import { foldersAbove, isWithin } from '../core/apply/file-merge.ts'
import {
  type HostDirectory,
  PROJECT_FOLDER,
  type ProjectFile,
} from '../core/model/project-source.ts'
import type { Dialect, MadeFile } from '../core/read/dialects/dialect.ts'
import { isFileName } from '../core/read/host-paths.ts'
import { modeOf } from '../core/read/made-files.ts'
import type { NamedPath } from '../core/model/move-paths.ts'
import { remarksOn } from '../core/model/outline.ts'
import { type Collection, collectFiles } from './collect-files.ts'
import { reasonOf } from './project-folder.ts'

const ROOT_FOLDER = { kind: 'folder', mode: 0o755, uid: 0, gid: 0 } as const

/** Adds their files to the host directories that are at or below a path that the user has named. */
export async function withImports(
  collection: Collection,
  directories: readonly HostDirectory[],
  given: readonly string[],
): Promise<HostDirectory[]> {
  const { stage } = collection
  const chosen = given.map((path) => resolve(path))
  const outermost = directories.filter(
    (one) => !directories.some((other) => other !== one && isWithin(one.path, other.path)),
  )
  for (const path of chosen) {
    if (outermost.some((one) => one.hasFiles && isWithin(one.path, path))) continue
    const above = outermost.find((one) => one.path !== path && isWithin(path, one.path))
    const why = above
      ? advise(`it is part of ${above.path}, which is imported as a whole`, 'name that')
      : advise('no service mounts a host path that has files there', 'check the path')
    remarksOn({ file: '' }, stage.findings).refuse(prefixed(`--import ${path}: `, why))
  }
  const result: HostDirectory[] = []
  for (const directory of directories) {
    const isChosen = directory.hasFiles && chosen.some((path) => isWithin(directory.path, path))
    result.push(
      isChosen ? { ...directory, imported: await filesOf(collection, directory) } : directory,
    )
  }
  return result
}

async function filesOf(
  collection: Collection,
  { path, spot }: HostDirectory,
): Promise<ProjectFile[]> {
  const remarks = remarksOn(spot, collection.stage.findings)
  const real = await realpath(path).catch((error: unknown) => {
    remarks.refuse(`${path} cannot be uploaded: ${reasonOf(error)}`)
  })
  if (real === undefined) return []
  const root = { path: basename(real), remarks }
  return await collectFiles({ ...collection, folder: dirname(real) }, [root])
}

/** Adds a template's files and missing directories to the project's, as its store would. */
export function withTemplateFiles(
  { stage, contents }: Collection,
  own: readonly ProjectFile[],
  added: {
    readonly dialect: Dialect
    readonly uploads: readonly MadeFile[]
    readonly named: readonly NamedPath[]
  },
): readonly ProjectFile[] {
  const { dialect, uploads, named } = added
  const { newFolder, install = (files) => files } = dialect
  const files = new Map(own.map((file) => [file.path, file]))
  const add = (file: ProjectFile): void => {
    for (const path of foldersAbove(file.path).slice(0, -1))
      if (!files.has(path)) files.set(path, { ...ROOT_FOLDER, ...newFolder, path })
    if (!files.has(file.path)) files.set(file.path, file)
  }
  for (const file of uploads) {
    const path = relative(PROJECT_FOLDER, file.path)
    add({ ...ROOT_FOLDER, path, kind: 'file', mode: modeOf(file), ...contents.addText(file.text) })
  }
  for (const { path, isOptional } of newFolder ? named : []) {
    if (isOptional && !isFileName(path) && !stage.has(join(stage.folder, path)))
      add({ ...ROOT_FOLDER, ...newFolder, path })
  }
  const keyOf = ({ path }: ProjectFile): string => (path === '.' ? '' : path)
  return install([...files.values()].sort((one, other) => (keyOf(one) < keyOf(other) ? -1 : 1)))
}
