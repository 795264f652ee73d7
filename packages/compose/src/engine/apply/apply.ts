/** Applies a project to the guest. Each step is idempotent, and records its intent first. */
import { withGuestName } from '../../core/apply/compose-name.ts'
import {
  editedFiles,
  type FileSides,
  mergeFiles,
  mergeLines,
  vanishedFiles,
} from '../../core/apply/file-merge.ts'
import { guestModel, wantedImages } from '../../core/apply/guest-model.ts'
import { PROXY_IMAGE } from '../../core/https/proxy-backends.ts'
import { withProxy } from './proxy-service.ts'
import type { OpenContent, ProjectFile, ProjectSource } from '../../core/model/project-source.ts'
import { mergeRegistries, registryChanges } from '../../core/apply/registry-settings.ts'
import { serviceChanges } from '../../core/status/service-status.ts'
import { withSerialPorts } from '../../core/serial/devices.ts'
import { type SettledPasswords, settlePasswords } from '../../core/apply/settle-passwords.ts'
import {
  afterChange,
  duringChange,
  keptImageIds,
  withoutCurrent,
} from '../../core/apply/versions.ts'
import { listServices } from '../resources/containers.ts'
import { findDeferred, volumeLines } from './deferred-start.ts'
import { digest } from '../api/digest.ts'
import type { EngineApi } from '../api/engine-api.ts'
import { stageFiles, surveyFiles } from './guest-files.ts'
import { prepareHostDirectories, previewHostDirectories, settleIn } from './host-directories.ts'
import { failing, findImage, isLoaded, loadArchive, pull } from '../resources/images.ts'
import { type Job, withJob } from '../api/job.ts'
import { networkLines, planBridge } from '../resources/networks.ts'
import { type Notes, readAppliedModel, readNotes } from '../api/notes.ts'
import { removeOldImages, trimBuildCache } from './old-images.ts'
import { makePassword } from './passwords.ts'
import { loadProxyImage } from './proxy.ts'
import { configureRegistries } from '../resources/registries.ts'
import { bringUp, digestOf, isApplied, mergeInto, serviceLines, sidesOf } from './rollout.ts'
import { currentSource, pruneVersions, saveVersion, versionsOf } from './versions.ts'

/** The outcome of an apply, in human-readable lines. */
export interface ProjectChanges {
  readonly changes: string[]
  /** The files and passwords for which the guest's version is kept, and what is not started. */
  readonly conflicts: string[]
}

interface Applying {
  readonly source: ProjectSource
  readonly open: OpenContent
  readonly onProgress: (line: string) => void
  readonly replacesFailure?: boolean | undefined
}

const isEdited = (sides: FileSides): boolean =>
  editedFiles(sides).length + vanishedFiles(sides).length > 0

/** Merges credentials, so that a deploy from a machine without any keeps the guest's. */
const loginsOf = (source: ProjectSource, notes: Notes): Notes['logins'] => [
  ...new Map([...notes.logins, ...source.logins].map((one) => [one.registry, one])).values(),
]

async function settle(
  api: EngineApi,
  source: ProjectSource,
  notes: Notes,
): Promise<SettledPasswords> {
  const applied = await readAppliedModel(api)
  const inGuest = withSerialPorts(withProxy(withGuestName(source, applied)))
  return settlePasswords(inGuest, { ...notes, applied })
}

export async function preview(api: EngineApi, given: ProjectSource): Promise<ProjectChanges> {
  const notes = await readNotes(api)
  const { source, ...settled } = await settle(api, given, notes)
  const host = await previewHostDirectories(api, source, notes)
  const sides = sidesOf(source, notes)
  const guest = isEdited(sides)
    ? await withJob(api, 'reads', (job) => surveyFiles(job, sides))
    : { marks: new Map(), counts: new Map() }
  const merge = mergeFiles(sides, guest)
  const { changes, conflicts } = mergeLines(merge)
  for (const archive of source.archives) {
    if (await isLoaded(api, archive, notes)) continue
    changes.push(`archive ${archive.name}: loaded, and services replaced whose image changes`)
  }
  const bridge = await planBridge(api, source)
  if (bridge) (bridge.to ? changes : conflicts).push(bridge.line)
  changes.push(
    ...host.changes,
    ...settled.changes,
    ...(await networkLines(api, source)),
    ...registryChanges(notes.registries, source.registries),
    ...(await serviceLines(api, source, { ...notes, files: merge.after })),
    ...(await volumeLines(api, source)),
  )
  const deferred = await findDeferred(api, source, guestModel(source, merge.after, digest))
  return { changes, conflicts: [...conflicts, ...host.kept, ...settled.kept, ...deferred.notes] }
}

export async function apply(api: EngineApi, applying: Applying): Promise<ProjectChanges> {
  const seen = await readNotes(api)
  const { source, passwords, kept } = await settle(api, applying.source, seen)
  const host = await settleIn(api, source, seen)
  const archives = await fetchImages(api, { ...applying, source }, seen)
  const isKnown =
    host.changes.length === 0 &&
    !versionsOf(seen)?.unfinished &&
    digest(passwords) === digest(seen.passwords) &&
    Object.keys(archives).every((hash) => hash in seen.archives) &&
    digest(mergeRegistries(seen.registries, source.registries)) === digest(seen.registries) &&
    digest([source.originals]) === digest([(await currentSource(api, seen))?.originals])
  if (isKnown && !isEdited(sidesOf(source, seen)) && (await isApplied(api, source, seen))) {
    const deferred = await findDeferred(api, source, seen)
    return { changes: [], conflicts: [...host.kept, ...kept, ...deferred.notes] }
  }
  return await withJob(api, 'writes', (job) => write(job, applying, archives)).catch(
    failing('the project cannot be applied'),
  )
}

async function write(
  job: Job,
  given: Applying,
  archives: Notes['archives'],
): Promise<ProjectChanges> {
  const { api } = job
  const old = await readNotes(api) // read again, now that this is the only writer
  const { source, ...settled } = await settle(api, given.source, old)
  const { open, onProgress } = given
  const before = await listServices(api)
  const volumes = await volumeLines(api, source)
  const networkChanges = await networkLines(api, source)
  const host = await prepareHostDirectories(job, { source, open, onProgress }, old)
  const made = settled.toGenerate.map((wanted) => [wanted.name, makePassword(wanted)] as const)
  const kept = versionsOf(old)
  const begun = {
    ...old,
    archives,
    passwords: { ...settled.passwords, ...Object.fromEntries(made) },
    givenNames: settled.givenNames,
    unrecorded: settled.unrecorded,
    writable: sidesOf(source, old).writable,
    hostDirectories: host.records,
    logins: loginsOf(source, old),
    registries: mergeRegistries(old.registries, source.registries),
    versions: duringChange(given.replacesFailure ? withoutCurrent(kept) : kept),
    applied: '',
  }
  const stage = (files: readonly ProjectFile[]): Promise<string> => {
    if (files.length > 0) onProgress('uploading files')
    return stageFiles(job, files, open)
  }
  const merge = await mergeInto(job, { source, stage }, begun)
  let notes: Notes = { ...begun, files: merge.after }
  const deferred = await findDeferred(api, source, guestModel(source, notes.files, digest))
  const isRunning = await isApplied(api, source, { ...notes, applied: old.applied })
  if (!isRunning) notes = await bringUp(job, { source, onProgress, deferred }, notes)
  notes = { ...notes, applied: digestOf(source) }
  const versions = await saveVersion(job, { source, notes }, (version) => {
    const next = afterChange(begun.versions, version)
    // If the good version is deployed again, the failed one is the only other.
    return next.previous ? next : afterChange(kept, version)
  })
  // Only now is it certain which version a revert no longer needs.
  await pruneVersions(job, versions)
  if (!isRunning) {
    const { last = [], previous } = notes.deployedImages ?? {}
    await removeOldImages(api, { last: [...last, ...keptImageIds(versions)], previous }, onProgress)
    if (Object.keys({ ...old.builds, ...notes.builds }).length > 0) await trimBuildCache(api, notes)
  }
  const { changes, conflicts } = mergeLines(merge)
  changes.push(
    ...host.changes,
    ...settled.changes,
    ...networkChanges,
    ...registryChanges(old.registries, source.registries),
    ...serviceChanges({ before, after: await listServices(api) }),
    ...volumes,
  )
  return { changes, conflicts: [...conflicts, ...host.kept, ...settled.kept, ...deferred.notes] }
}

async function fetchImages(
  api: EngineApi,
  { source, open, onProgress }: Applying,
  notes: Notes,
): Promise<Notes['archives']> {
  const archives: Record<string, Readonly<Record<string, string>>> = {}
  for (const archive of source.archives) {
    const isThere = await isLoaded(api, archive, notes)
    if (!isThere) onProgress(`loading ${archive.name}`)
    archives[archive.sha256] = isThere
      ? notes.archives[archive.sha256]!
      : await loadArchive(api, archive.name, open(archive))
  }
  let isConfigured = false
  for (const image of wantedImages(source)) {
    if (image.policy !== 'always' && (await findImage(api, image.name))) continue
    if (image.name === PROXY_IMAGE) {
      await loadProxyImage(api, { onProgress })
      continue
    }
    if (!isConfigured) {
      await configureRegistries(api, mergeRegistries(notes.registries, source.registries))
      isConfigured = true
    }
    await pull(api, image, { logins: loginsOf(source, notes), onProgress })
  }
  return archives
}
