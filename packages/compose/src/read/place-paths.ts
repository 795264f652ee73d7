/**
 * Gives a place in the guest to the mounted paths that are not uploaded from the project directory:
 * host paths, and files that a template carries. Of a host path, only names and sizes are read.
 */
import { opendir, stat } from 'node:fs/promises'
import { join, relative, resolve } from 'node:path'
import { advise, type Advised } from '@mycelium/interface/errors'
import { isWithin } from '../core/apply/file-merge.ts'
import {
  type ComposeModel,
  type HostDirectory,
  PROJECT_FOLDER,
} from '../core/model/project-source.ts'
import type { Dialect, MadeFile } from '../core/read/dialects/dialect.ts'
import { gapsIn } from '../core/read/empty-variables.ts'
import {
  emptyPathNote,
  guestPathOf,
  type HostMount,
  hostMountsOf,
  isFileName,
  withGuestPaths,
} from '../core/read/host-paths.ts'
import { ELSEWHERE, isSystemPath } from '../core/model/move-paths.ts'
import { locatorOf, type RemarksAt } from '../core/model/outline.ts'
import { literal } from '../core/model/variables.ts'
import { SHARES_FOLDER } from '../core/model/share-mount.ts'
import { hostPathNote } from './pasted.ts'
import { isThere, reasonOf } from './project-folder.ts'
import type { Stage } from './stage.ts'

/** A tree with more entries than this counts as having files, without being searched further. */
const SEARCHED_ENTRIES_MAX = 1_000
/** The most host paths of a project. The guest creates them with one command. */
const HOST_PATHS_MAX = 256

interface Placing {
  readonly stage: Stage
  readonly dialect: Dialect
  /** The values that were filled in for variables. */
  readonly values: Readonly<Record<string, string>>
  readonly at: RemarksAt
}

export interface PlacedPaths {
  readonly model: ComposeModel
  /** The sources of the model that are now guest paths. */
  readonly placed: ReadonlySet<string>
  /** Sorted so that each precedes those within it. */
  readonly directories: readonly HostDirectory[]
  /** The template's files that are not here, with their paths in the guest. */
  readonly madeFiles: readonly MadeFile[]
}

export async function placePaths(model: ComposeModel, placing: Placing): Promise<PlacedPaths> {
  const { stage, dialect, at } = placing
  const { folder } = stage
  const home = stage.environment['HOME'] ?? ''
  const made = (dialect.files ?? [])
    .map(({ path, text }) => ({
      path: resolve(
        folder,
        path.replace(/^~/, () => home),
      ),
      text,
    }))
    .filter(({ path }) => !stage.has(path))
  const mounts = hostMountsOf(model)
    .filter(({ path }) => !isSystemPath(path) && !isWithin(path, SHARES_FOLDER))
    .map((mount) => ({ ...mount, local: resolve(mount.path) }))
  const outside = mounts.filter(
    ({ local }) => !isWithin(local, folder) && stage.inside(local) === undefined,
  )
  const paths = [...new Set(outside.map(({ local }) => local))].sort()
  if (paths.length > HOST_PATHS_MAX) {
    const message = `a project mounts at most ${HOST_PATHS_MAX} host paths`
    stage.refuse({ file: stage.firstFile }, advise(message, 'mount a directory above them'))
  }
  const toGuest = guestPathsFor(paths, placing)
  const isMade = (local: string): boolean =>
    !stage.has(local) && made.some(({ path }) => isWithin(path, local))
  const describe = describerFor(placing)
  const noteOn = stage.pasted ? hostPathNote : emptyPathNote
  const directories = new Map<string, HostDirectory | undefined>()
  for (const mount of outside.toSorted((one, other) => (one.local < other.local ? -1 : 1))) {
    const { local: path } = mount
    if (directories.has(path) || made.some((file) => file.path === path)) continue
    const owner = outside.find((one) => one.local === path && one.owner)?.owner
    const isInner = paths.some((one) => one !== path && isWithin(path, one))
    const found = await describe({ ...mount, path, owner }, toGuest(path))
    if (found && !found.hasFiles && !isInner && !isMade(path))
      at(...mount.place).warn(noteOn({ ...mount, path }, found.kind))
    directories.set(path, found && { ...found, hasFiles: found.hasFiles && !isInner })
  }
  const guestPaths = new Map(
    mounts
      .filter((mount) => paths.includes(mount.local) || isMade(mount.local))
      .map(({ path, local }) => [path, toGuest(local)]),
  )
  return {
    model: withGuestPaths(model, guestPaths),
    placed: new Set([...guestPaths.values()].map(literal)),
    directories: [...directories.values()].filter((one) => one !== undefined),
    madeFiles: made.map(({ path, text }) => ({ path: toGuest(path), text })),
  }
}

/** Returns a function that maps local paths to the guest's. Paths within `roots` stay nested. */
function guestPathsFor(
  roots: readonly string[],
  { stage, dialect: { sibling } }: Placing,
): (path: string) => string {
  const { folder, outline, relativePaths } = stage
  const home = stage.environment['HOME'] ?? ''
  const text = outline.map(({ value }) => value).join('\n')
  const beside = sibling && resolve(folder, sibling.path)
  return (path) => {
    if (isWithin(path, folder)) return join(PROJECT_FOLDER, relative(folder, path))
    if (beside && isWithin(path, beside))
      return join(PROJECT_FOLDER, sibling.inProject, relative(beside, path))
    const root = roots.find((one) => isWithin(path, one)) ?? path
    return join(guestPathOf(root, { folder, home, relativePaths, text }), relative(root, path))
  }
}

/** Returns a function that inspects a host path. Its result is undefined if the path is refused. */
function describerFor({
  stage,
  dialect,
  values,
  at,
}: Placing): (mount: HostMount, guestPath: string) => Promise<HostDirectory | undefined> {
  const locate = locatorOf(stage.outline)
  const gaps = gapsIn(stage.outline, { ...stage.environment, ...values })
  return async ({ path, place, owner }, guestPath) => {
    const entry = locate(...place)
    const { file = stage.firstFile, line } = entry ?? {}
    const known = { path, guestPath, spot: { file, ...(line !== undefined && { line }) } }
    const refuse = (message: string | Advised): undefined => void at(...place).refuse(message)
    // Such a path changes as soon as the variable is set, and its data would be left behind.
    if (
      entry?.value?.startsWith('$') &&
      gaps.some((gap) => gap.entry === entry && gap.rest[0] === '/')
    )
      return refuse(`this path would be ${path}`)
    if (stage.checkout) {
      return refuse(
        advise(
          "this path is outside the project's directory in the repository",
          'mount a path inside it, a named volume, or a share',
        ),
      )
    }
    if (path.includes('${'))
      return refuse(advise('a path cannot have a generated value', 'set it in .env'))
    const unseen = (hasFiles: boolean): HostDirectory => {
      const kind = isFileName(path) ? 'file' : 'folder'
      const { mode = 0o755, uid = 0, gid = 0 } = { ...dialect.newFolder, ...owner }
      return { ...known, kind, mode: kind === 'file' ? mode & 0o666 : mode, uid, gid, hasFiles }
    }
    if (stage.pasted) return unseen(false)
    try {
      const found = await stat(path)
      if (!found.isDirectory() && !found.isFile())
        return refuse(
          advise(
            `${path} is a socket, pipe or device of one machine`,
            `remove the mount if the service also works without it; ${ELSEWHERE}`,
          ),
        )
      const hasFiles = found.isFile() ? found.size > 0 : await hasFilesIn(path)
      const { mode, uid, gid } = found
      const kind = found.isFile() ? 'file' : 'folder'
      return { ...known, kind, mode: mode & 0o7777, uid, gid, hasFiles }
    } catch (error) {
      // What this user may not read, or a link to a disk that is absent, may well have files.
      const hasFiles = (error as NodeJS.ErrnoException).code !== 'ENOENT' || isThere(path)
      if (hasFiles)
        at(...place).warn(`${path} may have files, and cannot be read: ${reasonOf(error)}`)
      return unseen(hasFiles)
    }
  }
}

/** True if a tree has a file or a link. Docker leaves trees of empty directories behind. */
async function hasFilesIn(root: string): Promise<boolean> {
  const folders = [root]
  let count = 0
  for (const folder of folders) {
    for await (const entry of await opendir(folder)) {
      if (++count > SEARCHED_ENTRIES_MAX) return true
      if (entry.isFile() || entry.isSymbolicLink()) return true
      if (entry.isDirectory()) folders.push(join(folder, entry.name))
    }
  }
  return false
}
