/** Stores the versions of a project in its guest. The notes name them, and a file has the rest. */
import { composeNameOf } from '../../core/apply/compose-name.ts'
import { imageNames } from '../../core/apply/guest-model.ts'
import { OWN_FOLDER } from '../../core/apply/guest-scripts.ts'
import type { ProjectSource } from '../../core/model/project-source.ts'
import {
  type ImageIds,
  uploadedFiles,
  type Version,
  type Versions,
} from '../../core/apply/versions.ts'
import { NoEarlierVersionError } from '../../errors.ts'
import { digest } from '../api/digest.ts'
import { type EngineApi, parseAnswer } from '../api/engine-api.ts'
import { findImage } from '../resources/images.ts'
import type { Job } from '../api/job.ts'
import { pruneKeptFiles } from './kept-files.ts'
import { type Notes, readOwn } from '../api/notes.ts'
import { writeOriginals } from './originals.ts'

const FILE_PREFIX = 'version-'
/** The digits of a key. Its file must have a short name to be read. */
const KEY_LENGTH = 32

/** What a revert needs of a version, except for file contents and images. It contains secrets. */
export interface StoredVersion extends Pick<
  Notes,
  'passwords' | 'givenNames' | 'archives' | 'builds'
> {
  readonly source: ProjectSource
}

const fileOf = ({ key }: Version): string => `${FILE_PREFIX}${key}`
const sealOf = ({ applied, files }: Notes): string => digest([applied, files])

/** Returns the versions, unless an earlier release, which keeps no files, has deployed since. */
export function versionsOf(notes: Notes): Versions | undefined {
  const { applied, versions, versionsSeal } = notes
  const isValid = applied === '' ? versions?.unfinished : versionsSeal === sealOf(notes)
  return isValid ? versions : undefined
}

export async function readVersion(api: EngineApi, version: Version): Promise<StoredVersion> {
  const text = await readOwn(api, fileOf(version))
  if (text === undefined) throw new NoEarlierVersionError('its record was removed from the guest')
  return parseAnswer(text) as StoredVersion
}

/** Returns the source of the last version that was applied completely, if the guest keeps it. */
export async function currentSource(
  api: EngineApi,
  notes: Notes,
): Promise<ProjectSource | undefined> {
  const { current } = versionsOf(notes) ?? {}
  return current && (await findSource(api, current))
}

/** Returns the source of a version, unless its record was removed from the guest. */
export async function findSource(
  api: EngineApi,
  version: Version,
): Promise<ProjectSource | undefined> {
  const text = await readOwn(api, fileOf(version))
  return text === undefined ? undefined : (parseAnswer(text) as StoredVersion).source
}

export async function findImageIds(api: EngineApi, names: readonly string[]): Promise<ImageIds> {
  const ids: Record<string, string> = {}
  for (const name of new Set(names)) {
    const image = await findImage(api, name)
    if (image) ids[name] = image.Id
  }
  return ids
}

/**
 * Stores a source that has been applied completely, and then the notes, in one step for a reader.
 * @param place - returns the versions, given the new one
 */
export async function saveVersion(
  job: Job,
  { source: given, notes }: { readonly source: ProjectSource; readonly notes: Notes },
  place: (version: Version) => Versions,
): Promise<Versions> {
  const source: ProjectSource = {
    ...given,
    files: uploadedFiles(given.files, notes.files),
    hostDirectories: (given.hostDirectories ?? []).map(({ imported: _, ...rest }) => rest),
    isStartDeferred: false,
  }
  const { model, environment, files } = source
  const version = {
    key: digest([composeNameOf(source), model, environment, files]).slice(0, KEY_LENGTH),
    imageIds: await findImageIds(job.api, Object.values(imageNames(source))),
  }
  const { passwords, givenNames = [], archives, builds } = notes
  const stored: StoredVersion = { source, passwords, givenNames, archives, builds }
  const versions = place(version)
  await writeOriginals(job, source)
  await job.save({
    [fileOf(version)]: JSON.stringify(stored),
    notes: JSON.stringify({ ...notes, versions, versionsSeal: sealOf(notes) }),
  })
  return versions
}

/** Removes the records and the files of all other versions. */
export async function pruneVersions(job: Job, { current, previous }: Versions): Promise<void> {
  const kept = [current, previous ?? current].map((one) => `${OWN_FOLDER}/${fileOf(one)}`)
  const others = (await job.list(OWN_FOLDER)).filter(
    (path) => path.startsWith(`${OWN_FOLDER}/${FILE_PREFIX}`) && !kept.includes(path),
  )
  if (others.length > 0) await job.run('rm', '-f', ...others)
  const filesOf = async (version: Version): Promise<ProjectSource['files']> =>
    (await readVersion(job.api, version)).source.files
  const wanted = previous ? await filesOf(previous) : []
  await pruneKeptFiles(job, { wanted, present: wanted.length > 0 ? await filesOf(current) : [] })
}
