/** Three-way merge of project files: the local, the last uploaded and the guest's version. */
import { shortList } from '../short-list.ts'
import type { ProjectFile } from '../model/project-source.ts'

/** The type and content of a path. */
export type Mark = 'folder' | 'other' | `file ${string}` | `link ${string}`

/** The record of an uploaded file. */
export interface TakenFile {
  readonly path: string
  readonly mode: number
  /** What was written. There are several candidates if an apply may have been interrupted. */
  readonly marks: readonly Mark[]
  readonly isInDoubt?: true
}

/** The local (`here`) and last uploaded (`taken`) sides of a merge. */
export interface FileSides {
  readonly here: readonly ProjectFile[]
  readonly taken: readonly TakenFile[]
  /** The paths that services could write to in any deploy so far. */
  readonly writable: readonly string[]
}

/** The guest's side of a merge. */
export interface GuestFiles {
  /** The state of each surveyed path. Missing paths are absent. */
  readonly marks: ReadonlyMap<string, Mark>
  /**
   * For each guest directory that is not a directory locally, the number of non-directories in it.
   */
  readonly counts: ReadonlyMap<string, number>
}

/** The operations that apply a merge, and the upload records to store. */
export interface FileMerge {
  readonly put: readonly ProjectFile[]
  readonly remove: readonly string[]
  /** Directories to remove if they are empty, innermost first. */
  readonly removeFolders: readonly string[]
  readonly modes: readonly { readonly path: string; readonly from: number; readonly to: number }[]
  /** Paths that changed on both sides. The guest's version is kept. */
  readonly conflicts: readonly string[]
  /** Paths that were removed locally but are kept in the guest. */
  readonly left: readonly string[]
  /** The records that must be durable before the first file is touched. */
  readonly during: readonly TakenFile[]
  readonly after: readonly TakenFile[]
}

export const isWithin = (path: string, folder: string): boolean =>
  folder === '.' || path === folder || path.startsWith(`${folder}/`)

/** Returns the ancestors of a path, from its parent up to `.`. */
export function foldersAbove(path: string): string[] {
  if (path === '.') return []
  const parts = path.split('/')
  return parts.map((_, count) => parts.slice(0, count).join('/') || '.').reverse()
}

export function markOf(file: ProjectFile): Mark {
  if (file.kind === 'folder') return 'folder'
  return file.kind === 'file' ? `file ${file.sha256}` : `link ${file.target}`
}

const byPath = <T extends { path: string }>(files: readonly T[]): Map<string, T> =>
  new Map(files.map((file) => [file.path, file]))

/** Returns the local files that changed since the last upload, with their ancestors. */
export function editedFiles({ here, taken }: FileSides): ProjectFile[] {
  const known = byPath(taken)
  const edited = here.filter((file) => {
    const old = known.get(file.path)
    return old?.isInDoubt ?? (old?.marks[0] !== markOf(file) || old.mode !== file.mode)
  })
  const paths = new Set(edited.flatMap(({ path }) => [path, ...foldersAbove(path)]))
  return here.filter(({ path }) => paths.has(path))
}

/** Returns the uploaded files that no longer exist locally. */
export function vanishedFiles({ here, taken }: FileSides): TakenFile[] {
  const present = byPath(here)
  return taken.filter(({ path }) => !present.has(path))
}

/** Marks a data directory of PostgreSQL, MySQL, MariaDB, MongoDB, LevelDB, RocksDB or Redis. */
const DATABASE_SIGN = /(?:^|\/)(?:PG_VERSION|ibdata1|WiredTiger|CURRENT|[^/]*\.aof\.manifest)$/
/** Matches the journal files that SQLite keeps beside a database. */
const JOURNAL = /-(?:wal|shm|journal)$/

/**
 * Maps each locally changed path that may be part of a database to that database, and to the marker
 * file that shows that the guest uses it.
 */
function databaseParts(sides: FileSides): Map<string, { database: string; sign: string }> {
  const isWritable = ({ path }: { path: string }): boolean =>
    sides.writable.some((folder) => isWithin(path, folder))
  const signs = [...sides.here, ...sides.taken]
    .filter(({ path }) => DATABASE_SIGN.test(path))
    .filter(isWritable)
  const signOf = new Map(signs.map(({ path }) => [foldersAbove(path)[0], path]))
  return new Map(
    [...editedFiles(sides), ...vanishedFiles(sides)].filter(isWritable).map(({ path }) => {
      const folder = foldersAbove(path).findLast((one) => signOf.has(one))
      if (folder !== undefined) return [path, { database: folder, sign: signOf.get(folder)! }]
      const database = path.replace(JOURNAL, '')
      return [path, { database, sign: database === path ? `${path}-wal` : database }]
    }),
  )
}

/**
 * Maps the paths that must stay unchanged to their database. Mixing two states would corrupt it.
 */
function heldPaths(sides: FileSides, guest: GuestFiles): Map<string, string> {
  const taken = byPath(sides.taken)
  // A marker that is in doubt may come from an interrupted apply, not from a service.
  const held = [...databaseParts(sides)].filter(
    ([, { sign }]) => guest.marks.has(sign) && !taken.get(sign)?.isInDoubt,
  )
  return new Map(held.map(([path, { database }]) => [path, database]))
}

/** Returns all paths whose state in the guest a merge needs. */
export function pathsToSurvey(sides: FileSides): string[] {
  const differing = [...editedFiles(sides), ...vanishedFiles(sides)]
  const signs = [...databaseParts(sides).values()].map(({ sign }) => sign)
  return [...new Set([...differing.flatMap(({ path }) => [path, ...foldersAbove(path)]), ...signs])]
}

/** True if an ancestor of the path is not a directory in the guest, such as a service's symlink. */
const isBarred = (path: string, guest: GuestFiles): boolean =>
  foldersAbove(path).some((folder) => (guest.marks.get(folder) ?? 'folder') !== 'folder')

/**
 * Decides what to remove. A service may also need files that it never changed, so a writable
 * directory is spared if it has no local files left, or if the guest changed a file in it that was
 * removed locally.
 */
function removals(
  sides: FileSides,
  guest: GuestFiles,
  held: ReadonlyMap<string, string>,
): Pick<FileMerge, 'remove' | 'removeFolders' | 'left'> {
  const gone = vanishedFiles(sides).filter(
    ({ path }) => guest.marks.has(path) && !isBarred(path, guest),
  )
  const isChanged = ({ path, marks }: TakenFile): boolean => !marks.includes(guest.marks.get(path)!)
  const spared = sides.writable.filter(
    (folder) =>
      !sides.here.some(({ path, kind }) => kind !== 'folder' && isWithin(path, folder)) ||
      gone.some((file) => isWithin(file.path, folder) && isChanged(file)),
  )
  const remove: string[] = []
  const removeFolders: string[] = []
  const left: string[] = []
  for (const file of gone) {
    const stays =
      held.has(file.path) || isChanged(file) || spared.some((folder) => isWithin(file.path, folder))
    if (guest.marks.get(file.path) !== 'folder') (stays ? left : remove).push(file.path)
    else if (!stays && file.path !== '.') removeFolders.push(file.path)
  }
  return { remove, removeFolders: removeFolders.sort().reverse(), left }
}

/** Computes the three-way merge. */
export function mergeFiles(sides: FileSides, guest: GuestFiles): FileMerge {
  const held = heldPaths(sides, guest)
  const gone = removals(sides, guest, held)
  const during = byPath(sides.taken)
  const after = byPath(sides.taken)
  for (const { path } of vanishedFiles(sides)) after.delete(path)
  const put = new Map<string, ProjectFile>()
  const conflicts = new Set<string>()
  const modes: FileMerge['modes'][number][] = []
  for (const file of editedFiles(sides)) {
    const { path, mode } = file
    const above = foldersAbove(path)
    if (above.some((folder) => conflicts.has(folder))) continue
    const old = after.get(path)
    const mark = markOf(file)
    const there = above.some((folder) => put.has(folder)) ? undefined : guest.marks.get(path)
    const isOnlyMode =
      file.kind === 'file' && there?.startsWith('file') && !old?.isInDoubt && old?.marks[0] === mark
    const isOurs = (found: Mark): boolean =>
      found === 'folder'
        ? guest.counts.get(path) === gone.remove.filter((one) => isWithin(one, path)).length
        : (old?.marks.includes(found) ?? false)
    if (there === mark || isOnlyMode) {
      if (old && old.mode !== mode && file.kind !== 'link')
        modes.push({ path, from: old.mode, to: mode })
    } else if (!held.has(path) && (there === undefined || isOurs(there))) {
      put.set(path, file)
      during.set(path, {
        path,
        mode: old?.mode ?? mode,
        marks: there ? [there, mark] : [mark],
        isInDoubt: true,
      })
    } else {
      conflicts.add(held.get(path) ?? path)
      continue
    }
    after.set(path, { path, mode, marks: [mark] })
  }
  // Mark removals as in doubt, so that the guest is checked if one reappears locally.
  for (const path of [...gone.remove, ...gone.removeFolders]) {
    during.set(path, { ...during.get(path)!, isInDoubt: true })
  }
  return {
    ...gone,
    modes,
    put: [...put.values()],
    conflicts: [...conflicts],
    during: [...during.values()],
    after: [...after.values()],
  }
}

/** The maximum number of paths that one line lists. */
const NAMED_MAX = 20

function line(paths: readonly string[], what: string): string[] {
  if (paths.length === 0) return []
  return [`${paths.length > 1 ? 'files' : 'file'} ${shortList(paths, NAMED_MAX)}: ${what}`]
}

const writtenPaths = ({ put, modes }: FileMerge): string[] =>
  [...put.filter(({ kind }) => kind !== 'folder'), ...modes].map(({ path }) => path)

/** Describes the merge of an earlier version in human-readable lines. */
export function revertLines(merge: FileMerge): string[] {
  return [
    ...line(writtenPaths(merge), 'restored'),
    ...line(merge.remove, 'removed'),
    ...line([...merge.conflicts, ...merge.left], 'not rolled back, but kept as service data'),
  ]
}

/** Describes a merge in human-readable lines. */
export function mergeLines(merge: FileMerge): { changes: string[]; conflicts: string[] } {
  return {
    changes: [...line(writtenPaths(merge), 'uploaded'), ...line(merge.remove, 'removed')],
    conflicts: [
      ...line(
        merge.conflicts,
        'changed here and in the guest, whose version is kept. ' +
          "For yours, remove the guest's with exec and deploy again",
      ),
      ...line(merge.left, 'removed here, but kept in the guest as service data'),
    ],
  }
}
