/** Compares each file three ways: as it is here, as it was taken last, and as the guest has it. */
import type { ProjectFile } from './project-source.ts'

/** What lies at a path. */
export type Mark = 'folder' | 'other' | `file ${string}` | `link ${string}`

export interface TakenFile {
  readonly path: string
  readonly mode: number
  /** What was put there. Several while it is in doubt how far an apply came. */
  readonly marks: readonly Mark[]
  readonly isInDoubt?: true
}

export interface FileSides {
  readonly here: readonly ProjectFile[]
  readonly taken: readonly TakenFile[]
  /** Paths that services could ever write to. */
  readonly writable: readonly string[]
}

export interface GuestFiles {
  /** Without those that are missing. */
  readonly marks: ReadonlyMap<string, Mark>
  /** How much but folders lies below each folder that is none here. */
  readonly counts: ReadonlyMap<string, number>
}

export interface FileMerge {
  readonly put: readonly ProjectFile[]
  readonly remove: readonly string[]
  /** Each only if it is empty; inner ones first. */
  readonly removeFolders: readonly string[]
  readonly modes: readonly { readonly path: string; readonly from: number; readonly to: number }[]
  /** Changed on both sides; the guest's stay. */
  readonly conflicts: readonly string[]
  /** Removed here, and left in the guest. */
  readonly left: readonly string[]
  /** To be durable before the first file is touched. */
  readonly during: readonly TakenFile[]
  readonly after: readonly TakenFile[]
}

export const isWithin = (path: string, folder: string): boolean =>
  folder === '.' || path === folder || path.startsWith(`${folder}/`)

/** The folders above a path, from the nearest to `.`. */
export function foldersAbove(path: string): string[] {
  if (path === '.') return []
  const parts = path.split('/')
  return parts.map((_, count) => parts.slice(0, count).join('/') || '.').reverse()
}

function markOf(file: ProjectFile): Mark {
  if (file.kind === 'folder') return 'folder'
  return file.kind === 'file' ? `file ${file.sha256}` : `link ${file.target}`
}

const byPath = <T extends { path: string }>(files: readonly T[]): Map<string, T> =>
  new Map(files.map((file) => [file.path, file]))

/** What differs here from what was taken, with the folders above it. */
export function editedFiles({ here, taken }: FileSides): ProjectFile[] {
  const known = byPath(taken)
  const edited = here.filter((file) => {
    const old = known.get(file.path)
    return old?.isInDoubt ?? (old?.marks[0] !== markOf(file) || old.mode !== file.mode)
  })
  const paths = new Set(edited.flatMap(({ path }) => [path, ...foldersAbove(path)]))
  return here.filter(({ path }) => paths.has(path))
}

export function vanishedFiles({ here, taken }: FileSides): TakenFile[] {
  const present = byPath(here)
  return taken.filter(({ path }) => !present.has(path))
}

/** What lies in a folder of PostgreSQL, MySQL, MariaDB, MongoDB, LevelDB or RocksDB, and Redis. */
const DATABASE_SIGN = /(?:^|\/)(?:PG_VERSION|ibdata1|WiredTiger|CURRENT|[^/]*\.aof\.manifest)$/
/** What SQLite keeps beside a database. */
const JOURNAL = /-(?:wal|shm|journal)$/

/**
 * By each path that differs here and may be part of a database: the database, and the path by which
 * to tell that the guest has it in use.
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

/** A mix of two states of a database is none: so these paths stay. Each with its database. */
function heldPaths(sides: FileSides, guest: GuestFiles): Map<string, string> {
  const taken = byPath(sides.taken)
  // In doubt, the sign may be the first half of what an apply has brought.
  const held = [...databaseParts(sides)].filter(
    ([, { sign }]) => guest.marks.has(sign) && !taken.get(sign)?.isInDoubt,
  )
  return new Map(held.map(([path, { database }]) => [path, database]))
}

/** All that a merge has to know of the guest. */
export function pathsToSurvey(sides: FileSides): string[] {
  const differing = [...editedFiles(sides), ...vanishedFiles(sides)]
  const signs = [...databaseParts(sides).values()].map(({ sign }) => sign)
  return [...new Set([...differing.flatMap(({ path }) => [path, ...foldersAbove(path)]), ...signs])]
}

/** Whether the way to a path leads over something that is no folder, as a service's link. */
const isBarred = (path: string, guest: GuestFiles): boolean =>
  foldersAbove(path).some((folder) => (guest.marks.get(folder) ?? 'folder') !== 'folder')

/**
 * A service may need also those of its files that it never changed. So nothing is removed from a
 * writable folder that has no files here any more, or in which the guest changed a vanished one.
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
  // Should one of them come back here, it must be looked for.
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

/** So many paths are spelt out in one line. */
const NAMED_MAX = 20

/** A merge in lines for people. */
export function mergeLines(merge: FileMerge): { changes: string[]; conflicts: string[] } {
  const line = (paths: readonly string[], what: string): string[] => {
    if (paths.length === 0) return []
    const more = paths.length > NAMED_MAX ? ` and ${paths.length - NAMED_MAX} more` : ''
    const named = paths.slice(0, NAMED_MAX).join(', ')
    return [`${paths.length > 1 ? 'files' : 'file'} ${named}${more}: ${what}`]
  }
  const taken = [...merge.put.filter(({ kind }) => kind !== 'folder'), ...merge.modes]
  return {
    changes: [
      ...line(
        taken.map(({ path }) => path),
        'taken along',
      ),
      ...line(merge.remove, 'removed'),
    ],
    conflicts: [
      ...line(
        merge.conflicts,
        'changed here and in the guest, whose version stays. ' +
          "For yours, remove the guest's with exec and deploy again",
      ),
      ...line(merge.left, 'gone here, but left in the guest as data of a service'),
    ],
  }
}
