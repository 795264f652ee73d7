/** Lists the files to upload with a project. Symlinks are not followed. */
import { lstat, readdir, readlink } from 'node:fs/promises'
import { dirname, join, relative, resolve } from 'node:path'
import type { ProjectFile } from '../core/project-source.ts'
import { type IgnoreRules, parseDockerIgnore } from '../core/read/docker-ignore.ts'
import type { NamedPath } from '../core/read/move-paths.ts'
import type { Contents } from './contents.ts'
import { isThere, pathInside, reasonOf } from './project-folder.ts'
import type { Stage } from './stage.ts'

/** The maximum number of files. Their list is sent as one message, and compared at each deploy. */
const FILES_MAX = 100_000

interface Collection {
  readonly stage: Stage
  readonly contents: Contents
  readonly files: Map<string, ProjectFile>
}

export async function collectFiles(
  stage: Stage,
  named: readonly NamedPath[],
  contents: Contents,
): Promise<ProjectFile[]> {
  const collection = { stage, contents, files: new Map<string, ProjectFile>() }
  for (const root of named) {
    try {
      await addTree(collection, root)
    } catch (error) {
      const { code, path } = error as NodeJS.ErrnoException
      const file = path === undefined ? root.path : relative(stage.folder, path)
      if (code === 'ENOENT' && root.isOptional && file === root.path) {
        root.remarks.warn(`${file} is not here: it starts as an empty directory in the guest`)
      } else root.remarks.refuse(`${file} cannot be uploaded: ${reasonOf(error)}`)
    }
  }
  const keyOf = ({ path }: ProjectFile): string => (path === '.' ? '' : path)
  return [...collection.files.values()].sort((one, other) => (keyOf(one) < keyOf(other) ? -1 : 1))
}

async function addTree(collection: Collection, root: NamedPath): Promise<void> {
  const { folder } = collection.stage
  if ((await add(collection, root.path, root))?.kind !== 'folder') return
  const rules = root.isContext ? await rulesOf(collection, root) : undefined
  const folders = [root.path]
  for (const above of folders) {
    for (const entry of await readdir(join(folder, above), { withFileTypes: true })) {
      const path = join(above, entry.name)
      const inner = relative(root.path, path)
      const isKept = !rules?.isIgnored(inner)
      if (isKept) await add(collection, path, root)
      if (entry.isDirectory() && (isKept || rules?.mayKeepBelow(inner))) folders.push(path)
    }
  }
}

async function rulesOf(collection: Collection, root: NamedPath): Promise<IgnoreRules | undefined> {
  const { stage } = collection
  const names = [
    ...(root.dockerfile ? [`${root.dockerfile}.dockerignore`] : []),
    join(root.path, '.dockerignore'),
  ]
  const name = names.find((one) => isThere(join(stage.folder, one)))
  if (name === undefined) return undefined
  const path = pathInside(stage.folder, name)
  if (path === undefined) throw new Error(`${name} is outside the project directory`)
  for (const one of [name, path]) await add(collection, one, root)
  return parseDockerIgnore(await stage.read(join(stage.folder, path)))
}

/** Adds a path and its ancestors to the collection. */
async function add(
  collection: Collection,
  path: string,
  root: NamedPath,
): Promise<ProjectFile | undefined> {
  const { stage, files, contents } = collection
  if (files.has(path)) return files.get(path)
  const whole = join(stage.folder, path)
  const found = await lstat(whole)
  if (dirname(path) !== '.') await add(collection, dirname(path), root)
  if (files.size >= FILES_MAX) {
    throw new Error(
      `a project has at most ${FILES_MAX} files. To do: mount fewer, or write a .dockerignore`,
    )
  }
  const common = { path, mode: found.mode & 0o7777, uid: found.uid, gid: found.gid }
  if (found.isDirectory()) files.set(path, { ...common, kind: 'folder' })
  else if (found.isFile())
    files.set(path, { ...common, kind: 'file', ...(await contents.add(whole)) })
  else if (found.isSymbolicLink()) {
    const target = await readlink(whole)
    files.set(path, { ...common, kind: 'link', target })
    if (pathInside(stage.folder, resolve(dirname(whole), target)) === undefined) {
      root.remarks.warn(
        `the link ${path} points outside the project directory: its target is not uploaded`,
      )
    }
  } else if (path === root.path) throw new Error('it is a socket, pipe or device')
  else root.remarks.warn(`${path} is a socket, pipe or device, and is not uploaded`)
  return files.get(path)
}
