/** Lists the paths to upload with a project, without opening a file. Symlinks are not followed. */
import { lstat, opendir } from 'node:fs/promises'
import { dirname, join, relative } from 'node:path'
import { toDo } from '@mycelium/interface/errors'
import { type IgnoreRules, parseDockerIgnore } from '../core/read/docker-ignore.ts'
import { emptyFolderNote, type NamedPath } from '../core/model/move-paths.ts'
import { isThere, pathInside, reasonOf } from './project-folder.ts'
import type { Stage } from './stage.ts'

/** The maximum number of files. Their list is sent as one message, and compared at each deploy. */
export const FILES_MAX = 100_000
/** The number of directory entries that are read at once. */
const ENTRIES_PER_READ = 1_024

/**
 * Returns each path with the first of `named` that needs it. A directory is read once, however many
 * services use it. The listing ends with a refusal as soon as it is longer than `filesMax`.
 */
export async function listFiles(
  stage: Stage,
  named: readonly NamedPath[],
  filesMax: number = FILES_MAX,
  folder: string = stage.folder,
): Promise<ReadonlyMap<string, NamedPath>> {
  const listing: Listing = { stage, folder, filesMax, paths: new Map(), walked: new Set() }
  for (const root of named) {
    try {
      await addTree(listing, root)
    } catch (error) {
      stage.signal?.throwIfAborted()
      const { code, path } = error as NodeJS.ErrnoException
      const file = path === undefined ? root.path : relative(folder, path)
      if (code === 'ENOENT' && root.isOptional && file === root.path) {
        root.remarks.warn(emptyFolderNote(file))
      } else root.remarks.refuse(`${file} cannot be uploaded: ${reasonOf(error)}`)
      if (listing.paths.size > filesMax) break
    }
  }
  return listing.paths
}

interface Listing {
  readonly stage: Stage
  readonly folder: string
  readonly filesMax: number
  readonly paths: Map<string, NamedPath>
  /** The trees that were listed. A tree with ignore rules has a key of its own. */
  readonly walked: Set<string>
}

async function addTree(listing: Listing, root: NamedPath): Promise<void> {
  const { stage, folder, walked } = listing
  const found = await lstat(join(folder, root.path))
  if (!found.isDirectory() && !found.isFile() && !found.isSymbolicLink())
    throw new Error('it is a socket, pipe or device')
  add(listing, root.path, root)
  if (!found.isDirectory()) return
  const ignoreFile = root.isContext ? ignoreFileOf(stage, root) : undefined
  let rules: IgnoreRules | undefined
  if (ignoreFile !== undefined) {
    const key = `${root.path}\0${ignoreFile}`
    if (walked.has(key)) return
    walked.add(key)
    rules = await rulesIn(listing, ignoreFile, root)
  }
  const folders = [root.path]
  for (const above of folders) {
    if (walked.has(above)) continue
    if (!rules) walked.add(above)
    const entries = await opendir(join(folder, above), { bufferSize: ENTRIES_PER_READ })
    for await (const entry of entries) {
      stage.signal?.throwIfAborted()
      const path = above === '.' ? entry.name : `${above}/${entry.name}`
      const inner = root.path === '.' ? path : path.slice(root.path.length + 1)
      const isKept = !rules?.isIgnored(inner)
      if (isKept) add(listing, path, root)
      if (entry.isDirectory() && (isKept || rules?.mayKeepBelow(inner))) folders.push(path)
    }
  }
}

function ignoreFileOf({ folder }: Stage, { path, dockerfile }: NamedPath): string | undefined {
  const names = [...(dockerfile ? [`${dockerfile}.dockerignore`] : []), join(path, '.dockerignore')]
  return names.find((one) => isThere(join(folder, one)))
}

async function rulesIn(listing: Listing, name: string, root: NamedPath): Promise<IgnoreRules> {
  const { stage } = listing
  const path = pathInside(stage.folder, name)
  if (path === undefined) throw new Error(`${name} is outside the project directory`)
  for (const one of [name, path]) add(listing, one, root)
  return parseDockerIgnore(await stage.read(join(stage.folder, path)))
}

/** Adds a path and its ancestors to the listing. */
function add(listing: Listing, path: string, root: NamedPath): void {
  const { paths, filesMax } = listing
  if (paths.has(path)) return
  if (dirname(path) !== '.') add(listing, dirname(path), root)
  paths.set(path, root)
  if (paths.size > filesMax) {
    throw new Error(
      toDo(`a project has at most ${filesMax} files`, 'mount fewer, or write a .dockerignore'),
    )
  }
}
