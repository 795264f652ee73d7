/** Returns a project to an earlier version by applying that again. All data stays. */
import { type FileMerge, mergeFiles, revertLines } from '../../core/apply/file-merge.ts'
import { guestModel } from '../../core/apply/guest-model.ts'
import type { ProjectSource } from '../../core/model/project-source.ts'
import { serviceChanges } from '../../core/status/service-status.ts'
import { type ImageIds, planRevert, type RevertPlan } from '../../core/apply/versions.ts'
import { NoEarlierVersionError } from '../../errors.ts'
import { listServices } from '../resources/containers.ts'
import { findDeferred, volumeLines } from './deferred-start.ts'
import { digest } from '../api/digest.ts'
import type { EngineApi } from '../api/engine-api.ts'
import { surveyFiles } from './guest-files.ts'
import { prepareHostDirectories } from './host-directories.ts'
import { failing, findImage, tagImage } from '../resources/images.ts'
import { type Job, withJob } from '../api/job.ts'
import { findUnkept, openNothing, stageKeptFiles } from './kept-files.ts'
import { type Notes, readNotes } from '../api/notes.ts'
import { bringUp, digestOf, isApplied, mergeInto, serviceLines, sidesOf } from './rollout.ts'
import { readVersion, saveVersion, type StoredVersion, versionsOf } from './versions.ts'

interface Revert extends RevertPlan {
  readonly stored: StoredVersion
  /** The images whose name now refers to another image, or to none. */
  readonly moved: ImageIds
}

/** @throws {NoEarlierVersionError} if there is no version to return to */
async function findRevert(api: EngineApi, notes: Notes): Promise<Revert> {
  const plan = planRevert(versionsOf(notes))
  const moved: Record<string, string> = {}
  for (const [name, id] of Object.entries(plan.target.imageIds)) {
    if ((await findImage(api, name))?.Id === id) continue
    if (!(await findImage(api, id)))
      throw new NoEarlierVersionError(`its image ${name} was removed from the guest`)
    moved[name] = id
  }
  const stored = await readVersion(api, plan.target)
  // These describe the project's surroundings, which a revert does not change.
  const { name, reservedSubnets } = (await readVersion(api, plan.during.current)).source
  const source = { ...stored.source, name, reservedSubnets }
  return { ...plan, moved, stored: { ...stored, source } }
}

/** Leaves out the files that the version had lost while it ran, and predicts the merge. */
async function surveyVersion(
  job: Job,
  whole: ProjectSource,
  notes: Notes,
): Promise<{ source: ProjectSource; merge: FileMerge }> {
  const mergeOf = async (source: ProjectSource): Promise<FileMerge> => {
    const sides = sidesOf(source, notes)
    return mergeFiles(sides, await surveyFiles(job, sides))
  }
  const merge = await mergeOf(whole)
  const unkept = new Set(await findUnkept(job, merge.put))
  if (unkept.size === 0) return { source: whole, merge }
  const source = { ...whole, files: whole.files.filter((file) => !unkept.has(file)) }
  return { source, merge: await mergeOf(source) }
}

function imageLines(moved: ImageIds): string[] {
  return Object.entries(moved).map(
    ([name, id]) => `image ${name}: returns to ${id.replace('sha256:', '').slice(0, 12)}`,
  )
}

export async function previewRevert(api: EngineApi): Promise<{ changes: string[] }> {
  const notes = await readNotes(api)
  const { stored, moved } = await findRevert(api, notes)
  const { source, merge } = await withJob(api, 'reads', (job) =>
    surveyVersion(job, stored.source, notes),
  )
  const { builds } = guestModel(source, merge.after, digest)
  const services = await serviceLines(api, source, { files: merge.after, builds, imageIds: moved })
  const volumes = await volumeLines(api, source)
  return { changes: [...revertLines(merge), ...imageLines(moved), ...services, ...volumes] }
}

export async function revert(
  api: EngineApi,
  onProgress: (line: string) => void,
): Promise<{ changes: string[] }> {
  // A revert that is refused must not abort a running apply.
  await findRevert(api, await readNotes(api))
  return await withJob(api, 'writes', (job) => write(job, onProgress)).catch(
    failing('the project cannot be rolled back'),
  )
}

async function write(job: Job, onProgress: (line: string) => void): Promise<{ changes: string[] }> {
  const { api } = job
  const old = await readNotes(api)
  const { stored, moved, during, undone } = await findRevert(api, old)
  const { source } = await surveyVersion(job, stored.source, old)
  const before = await listServices(api)
  const volumes = await volumeLines(api, source)
  const host = await prepareHostDirectories(job, { source, open: openNothing, onProgress }, old)
  const begun: Notes = {
    ...old,
    ...passwordsAfter(stored, old),
    hostDirectories: host.records,
    archives: stored.archives,
    // Until the tags have moved, it is unknown from which inputs their images were built.
    builds: {},
    versions: during,
    applied: '',
  }
  const merge = await mergeInto(job, { source, stage: (put) => stageKeptFiles(job, put) }, begun)
  for (const [name, id] of Object.entries(moved)) await tagImage(api, { name, id })
  const { builds } = stored
  let notes: Notes = { ...begun, files: merge.after, builds }
  const deferred = await findDeferred(api, source, guestModel(source, notes.files, digest))
  if (!(await isApplied(api, source, { ...notes, applied: old.applied })))
    notes = await bringUp(job, { source, onProgress, deferred, builds }, notes)
  const services = serviceChanges({ before, after: await listServices(api) })
  // This comes last, because a caller that repeats a complete revert undoes it.
  await saveVersion(job, { source, notes: { ...notes, applied: digestOf(source) } }, (current) => ({
    current,
    previous: undone,
    ...(undone && !during.isPreviousNewer && { isPreviousNewer: true }),
  }))
  const changes = [...revertLines(merge), ...imageLines(moved), ...services, ...volumes]
  return { changes: [...changes, ...deferred.notes] }
}

/** Returns the passwords with which a version ran, and those that were added since. */
function passwordsAfter(
  stored: StoredVersion,
  notes: Notes,
): Pick<Notes, 'passwords' | 'givenNames'> {
  const later = (notes.givenNames ?? []).filter((name) => !Object.hasOwn(stored.passwords, name))
  return {
    passwords: { ...notes.passwords, ...stored.passwords },
    givenNames: [...(stored.givenNames ?? []), ...later],
  }
}
