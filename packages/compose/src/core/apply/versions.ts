/** Decides which versions of a project a guest keeps, and to which of them a revert returns. */
import { NoEarlierVersionError } from '../../errors.ts'
import type { TakenFile } from './file-merge.ts'
import type { ProjectFile } from '../model/project-source.ts'

/** Image ids by image name. */
export type ImageIds = Readonly<Record<string, string>>

/** A state of the project that was applied completely. */
export interface Version {
  /** The digest of its model, environment and files. It names the file that has them. */
  readonly key: string
  readonly imageIds: ImageIds
}

export interface Versions {
  readonly current: Version
  readonly previous?: Version | undefined
  /** True if a revert has led from `previous` back to `current`. */
  readonly isPreviousNewer?: boolean | undefined
  /** What has begun to lead away from `current`: an apply or update, or a revert to `previous`. */
  readonly unfinished?: 'change' | 'revert'
  /** The version whose images an unfinished update replaces. It need not be `current`. */
  readonly updated?: Version | undefined
}

const isSame = (one: Version, other: Version): boolean =>
  one.key === other.key &&
  Object.entries(one.imageIds).every(([name, id]) => other.imageIds[name] === id)

/** Returns the versions while an apply or an update runs, and after it has failed. */
export function duringChange(versions: Versions | undefined): Versions | undefined {
  return versions && { ...versions, unfinished: 'change' }
}

/** Returns the versions as if the change that has led to `current` had never been completed. */
export function withoutCurrent(versions: Versions | undefined): Versions | undefined {
  if (!versions?.previous || versions.unfinished || versions.isPreviousNewer) return versions
  return { current: versions.previous, unfinished: 'change' }
}

/** Returns the version that an update starts from. */
export const runningVersion = ({ current, updated }: Versions): Version => updated ?? current

/** Like {@link duringChange}. With `replacesFailure`, a revert passes over the running version. */
export function duringUpdate(versions: Versions, replacesFailure = false): Versions {
  const kept = (replacesFailure && withoutCurrent(versions)) || versions
  return { ...kept, unfinished: 'change', updated: runningVersion(versions) }
}

/** Returns the versions after an apply or an update has reached `current`. */
export function afterChange(versions: Versions | undefined, current: Version): Versions {
  const isRepeated = versions !== undefined && isSame(versions.current, current)
  if (!isRepeated) return { current, previous: versions?.current }
  const { previous, isPreviousNewer } = versions
  return { current, previous, ...(isPreviousNewer && { isPreviousNewer }) }
}

export interface RevertPlan {
  readonly target: Version
  /** The versions to store before anything changes. They lead to the same plan again. */
  readonly during: Versions
  /** The version to which a second revert returns. A change that failed is not one. */
  readonly undone: Version | undefined
}

/** @throws {NoEarlierVersionError} if there is no version to return to */
export function planRevert(versions: Versions | undefined): RevertPlan {
  if (versions?.unfinished === 'change')
    return { target: versions.current, during: versions, undone: undefined }
  if (versions?.previous === undefined) {
    throw new NoEarlierVersionError(
      'the guest keeps none after a first deploy, a deploy by an earlier release, ' +
        'or the rollback of a deploy that failed',
    )
  }
  const during = { ...versions, unfinished: 'revert' } as const
  return { target: versions.previous, during, undone: versions.current }
}

/** Returns the ids of the images that a revert may need. */
export function keptImageIds(versions: Versions | undefined): string[] {
  return [versions?.current, versions?.previous].flatMap((one) =>
    Object.values(one?.imageIds ?? {}),
  )
}

/**
 * Returns the files as they were uploaded, which differs from the source after a conflict. Their
 * size is 0, because their contents are never uploaded again.
 */
export function uploadedFiles(
  files: readonly ProjectFile[],
  taken: readonly TakenFile[],
): ProjectFile[] {
  const records = new Map(taken.map((record) => [record.path, record]))
  return files.flatMap(({ path, uid, gid }): ProjectFile | [] => {
    const record = records.get(path)
    if (record === undefined) return []
    const [mark = 'folder'] = record.marks
    const common = { path, uid, gid, mode: record.mode }
    const rest = mark.slice(mark.indexOf(' ') + 1)
    if (mark.startsWith('file ')) return { ...common, kind: 'file', sha256: rest, size: 0 }
    if (mark.startsWith('link ')) return { ...common, kind: 'link', target: rest }
    return { ...common, kind: 'folder' }
  })
}
