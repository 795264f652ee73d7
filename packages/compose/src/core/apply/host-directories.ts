/** Decides what a deploy does with the directories that stand for host paths. See ADR 0072. */
import { toDo } from '@mycelium/interface/errors'
import { ProjectRefusedError } from '../../errors.ts'
import { isWithin } from './file-merge.ts'
import type { HostDirectory } from '../model/project-source.ts'

/** What the guest remembers of a host directory. */
export interface HostRecord extends Pick<HostDirectory, 'path' | 'guestPath'> {
  /** How it got its first contents. `importing` means that the import may not have finished. */
  readonly origin: 'empty' | 'importing' | 'imported'
  readonly isMounted: boolean
  /** For `importing`: where the uploaded files are until they move to `guestPath`. */
  readonly staged?: string
}

export interface SettledDirectories {
  /** The directories to fill with their `imported` files. */
  readonly toImport: readonly HostDirectory[]
  /** The records after the deploy. */
  readonly records: readonly HostRecord[]
  /** Human-readable lines. */
  readonly changes: readonly string[]
  readonly kept: readonly string[]
}

/**
 * Replaces the records of interrupted imports by their outcome.
 * @param stillStaged - the `staged` paths that exist, whose files have therefore not moved
 */
export function concludeImports(
  records: readonly HostRecord[],
  stillStaged: readonly string[],
): HostRecord[] {
  const moved = records.filter(
    ({ staged }) => staged !== undefined && !stillStaged.includes(staged),
  )
  const isReplaced = ({ guestPath }: HostRecord): boolean =>
    moved.some((one) => one.guestPath === guestPath)
  return [
    ...records.filter((one) => one.origin !== 'importing' && !isReplaced(one)),
    ...moved.map(({ staged: _, ...one }): HostRecord => ({ ...one, origin: 'imported' })),
  ]
}

/**
 * Compares the directories of a source with those that the guest has.
 * @param before - the result of {@link concludeImports}
 * @throws {ProjectRefusedError} if one that has files would start empty
 */
export function settleHostDirectories(
  directories: readonly HostDirectory[],
  before: readonly HostRecord[],
): SettledDirectories {
  const recordOf = ({ guestPath }: HostDirectory): HostRecord | undefined =>
    before.find((one) => isWithin(guestPath, one.guestPath))
  const unknown = directories.filter((one) => !recordOf(one))
  const lost = unknown.filter(({ hasFiles, imported }) => hasFiles && !imported)
  if (lost.length > 0) throw refusalOf(lost, startsEmpty)
  const toImport = directories.filter((one) => one.imported && recordOf(one)?.origin !== 'imported')
  const isUsed = ({ guestPath }: HostRecord): boolean =>
    directories.some((one) => isWithin(guestPath, one.guestPath))
  const left = before.filter(
    (one) => !directories.some(({ guestPath }) => guestPath === one.guestPath),
  )
  const imports = (one: HostDirectory): boolean =>
    toImport.some(({ guestPath }) => isWithin(one.guestPath, guestPath))
  const records = directories.map((one): HostRecord => {
    const origin = imports(one) ? 'imported' : (recordOf(one)?.origin ?? 'empty')
    return { path: one.path, guestPath: one.guestPath, origin, isMounted: true }
  })
  const lines = (all: readonly { path: string }[], what: string): string[] =>
    all.map(({ path }) => `host path ${path}: ${what}`)
  return {
    toImport,
    records: [...records, ...left.map((one) => ({ ...one, isMounted: false }))],
    changes: [
      ...lines(toImport, 'imported'),
      ...lines(
        unknown.filter((one) => !imports(one)),
        'starts empty',
      ),
      ...lines(
        left.filter((one) => one.isMounted && !isUsed(one)),
        'no longer mounted; the guest keeps its data until a service mounts it again',
      ),
    ],
    kept: lines(
      directories.filter((one) => one.hasFiles && !imports(one)),
      "the guest's data is kept, and the files here are not uploaded",
    ),
  }
}

const startsEmpty = (path: string): string =>
  toDo(
    `${path} has data here, and would start empty in the guest`,
    'copy it once with ' + `--import ${path}, or put it on a NAS and give --share ${path}=NAME`,
  )

/** Returns the error for an import into a directory to which services have already written. */
export function occupiedError(directory: HostDirectory): ProjectRefusedError {
  return refusalOf([directory], (path) =>
    toDo(
      `${path} already has data in the guest, which --import never replaces`,
      'deploy without --import, and add files with mycelium cp FROM TO',
    ),
  )
}

function refusalOf(
  directories: readonly HostDirectory[],
  messageFor: (path: string) => string,
): ProjectRefusedError {
  return new ProjectRefusedError(
    directories.map(({ path, spot }) => ({
      ...spot,
      severity: 'refusal',
      message: messageFor(path),
    })),
  )
}
