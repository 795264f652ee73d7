/** Applies a project to the guest. Each step is idempotent, and records its intent first. */
import { createHash } from 'node:crypto'
import {
  editedFiles,
  type FileMerge,
  type FileSides,
  mergeFiles,
  mergeLines,
  vanishedFiles,
} from '../core/file-merge.ts'
import {
  type Digest,
  guestModel,
  imageNames,
  replicasOf,
  wantedImages,
  writablePaths,
} from '../core/guest-model.ts'
import { bootScript, composeScript, rosterOf, TURN_FOLDER } from '../core/guest-scripts.ts'
import { HOST_VARIABLE, type OpenContent, type ProjectSource } from '../core/project-source.ts'
import { mergeRegistries, registryChanges } from '../core/registry-settings.ts'
import { isUp, serviceChanges } from '../core/service-status.ts'
import { type SettledPasswords, settlePasswords } from '../core/settle-passwords.ts'
import { withOwnVolumes } from '../core/volume-changes.ts'
import { ComposeFailedError } from '../errors.ts'
import { findStale, listServices } from './containers.ts'
import { type DeferredStart, findDeferred, startServices, volumeLines } from './deferred-start.ts'
import type { EngineApi } from './engine-api.ts'
import { adoptFolder, placeFiles, stageFiles, surveyFiles } from './guest-files.ts'
import { prepareHostDirectories, previewHostDirectories, settleIn } from './host-directories.ts'
import { dockerConfig, failing, findImage, isLoaded, loadArchive, pull } from './images.ts'
import { type Job, withJob } from './job.ts'
import { assignSubnets, networkLines, planBridge } from './networks.ts'
import { type Notes, readAppliedModel, readNotes } from './notes.ts'
import { namedImages, removeOldImages, trimBuildCache } from './old-images.ts'
import { makePassword } from './passwords.ts'
import { configureRegistries } from './registries.ts'
import { replaceStale, runCompose } from './run-compose.ts'
import { mountShares, unmountShares } from './shares.ts'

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
}

const digest: Digest = (value) => createHash('sha256').update(JSON.stringify(value)).digest('hex')

/** Digests a source without its files and archives, which are compared separately. */
const digestOf = ({ name, model, environment, logins }: ProjectSource): string =>
  digest([name, model, environment, logins])

function sidesOf(source: ProjectSource, notes: Notes): FileSides {
  const writable = [...new Set([...notes.writable, ...writablePaths(source.model)])]
  return { here: source.files, taken: notes.files, writable }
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
  return settlePasswords(source, { ...notes, applied: await readAppliedModel(api) })
}

/** Describes what an apply would do to the services. */
async function serviceLines(
  api: EngineApi,
  source: ProjectSource,
  notes: Notes,
): Promise<string[]> {
  const { definitions, builds } = guestModel(source, notes.files, digest)
  const before = await listServices(api)
  const stale = await findStale(api, definitions)
  const deferred = await findDeferred(api, source, { definitions })
  const names = new Set([...Object.keys(definitions), ...before.map(({ name }) => name)])
  return [...names].flatMap((name) => {
    const own = before.filter((one) => one.name === name)
    if (!Object.hasOwn(definitions, name)) return `service ${name}: removed, its volumes are kept`
    const count = replicasOf(source.model.services[name]!)
    if (own.length !== count)
      return `service ${name}: ${own.length === 0 ? 'added' : `scaled to ${count}`}`
    if (stale.includes(name)) return `service ${name}: replaced`
    if (builds[name] !== notes.builds[name])
      return `service ${name}: built, and replaced if its image changes`
    const isLeft = own.every(isUp) || deferred.services.includes(name)
    return isLeft ? [] : `service ${name}: started`
  })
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
    digest(passwords) === digest(seen.passwords) &&
    Object.keys(archives).every((hash) => hash in seen.archives) &&
    digest(mergeRegistries(seen.registries, source.registries)) === digest(seen.registries)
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
  const applying = { ...given, source }
  const before = await listServices(api)
  const volumes = await volumeLines(api, source)
  const networkChanges = await networkLines(api, source)
  const host = await prepareHostDirectories(job, applying, old)
  const made = settled.toGenerate.map((wanted) => [wanted.name, makePassword(wanted)] as const)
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
    applied: '',
  }
  const merge = await uploadFiles(job, applying, begun)
  let notes: Notes = { ...begun, files: merge.after }
  const deferred = await findDeferred(api, source, guestModel(source, notes.files, digest))
  if (!(await isApplied(api, source, { ...notes, applied: old.applied }))) {
    notes = await bringUp(job, { ...applying, deferred }, notes)
  }
  await job.save({ notes: JSON.stringify({ ...notes, applied: digestOf(source) }) })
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

/** True if nothing has changed. Compose is then skipped, as it would rerun completed services. */
async function isApplied(api: EngineApi, source: ProjectSource, notes: Notes): Promise<boolean> {
  if (notes.applied !== digestOf(source) || (await networkLines(api, source)).length > 0)
    return false
  return (await serviceLines(api, source, notes)).length === 0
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
      : await loadArchive(api, archive, open)
  }
  let isConfigured = false
  for (const image of wantedImages(source)) {
    if (image.policy !== 'always' && (await findImage(api, image.name))) continue
    if (!isConfigured) {
      await configureRegistries(api, mergeRegistries(notes.registries, source.registries))
      isConfigured = true
    }
    await pull(api, image, { logins: loginsOf(source, notes), onProgress })
  }
  return archives
}

/** Uploads and merges the project's files, and makes `notes` durable. */
async function uploadFiles(
  job: Job,
  { source, open, onProgress }: Applying,
  notes: Notes,
): Promise<FileMerge> {
  const sides = sidesOf(source, notes)
  const { put } = mergeFiles(sides, await surveyFiles(job, sides))
  if (put.length > 0) onProgress('uploading files')
  const stage = await stageFiles(job, put, open)
  // Survey again: staging can take long, and services keep writing meanwhile.
  const guest = await surveyFiles(job, sides)
  const merge = mergeFiles(sides, guest)
  const staged = new Set(put)
  const late = merge.put.find((file) => !staged.has(file))
  if (late) throw new ComposeFailedError(`the guest has just changed ${late.path}: deploy again`)
  await job.save({
    notes: JSON.stringify({ ...notes, files: merge.during }),
    'config.json': dockerConfig(notes.logins),
  })
  await adoptFolder(job, sides)
  await placeFiles(job, merge, { stage, guest })
  return merge
}

async function bringUp(
  job: Job,
  { source, onProgress, deferred }: Applying & { readonly deferred: DeferredStart },
  notes: Notes,
): Promise<Notes> {
  const { model, definitions, builds } = guestModel(source, notes.files, digest)
  const environment = { ...notes.passwords, ...source.environment }
  const reporting = { onProgress, secrets: Object.values({ ...environment, [HOST_VARIABLE]: '' }) }
  const stale: string[] = []
  for (const [name, inputs] of Object.entries(builds)) {
    if (inputs !== notes.builds[name] || !(await findImage(job.api, imageNames(source)[name]!)))
      stale.push(name)
  }
  const [{ mounts = [] }, { shareKeys: oldKeys = [] }] = [source, notes]
  const shareDrafts = await mountShares(job, mounts, oldKeys)
  const subnets = await assignSubnets(job, model, source)
  await job.draft('compose', composeScript(source.name, withOwnVolumes(subnets.model), environment))
  if (stale.length > 0) {
    const unknown = Object.fromEntries(stale.map((name) => [name, '']))
    await job.save({ notes: JSON.stringify({ ...notes, builds: { ...notes.builds, ...unknown } }) })
    await configureRegistries(job.api, notes.registries)
    // Build from the draft, so that a boot after a failed build still finds a working project.
    await runCompose(job, ['build', '--', ...stale], { ...reporting, script: 'compose.next' })
  }
  const shareKeys = mounts.map(({ key }) => key)
  const built = { ...notes, builds, definitions, shareKeys, images: wantedImages(source) }
  await job.draft('notes', JSON.stringify(built))
  await job.draft('boot', bootScript({ ...rosterOf(model), stopped: deferred.services }))
  await job.run('commit', 'notes', ...shareDrafts, 'boot', 'compose')
  await job.run('touch', `${TURN_FOLDER}/applied`)
  await subnets.removeMisplaced()
  await replaceStale(job, definitions, reporting)
  await startServices(job, { source, deferred }, reporting)
  const unused = oldKeys.filter((key) => !shareKeys.includes(key))
  await unmountShares(job.api, unused)
  const last = await namedImages(job, source, built)
  const deployedImages = { last, previous: notes.deployedImages?.last }
  await removeOldImages(job.api, deployedImages, onProgress)
  if (Object.keys({ ...notes.builds, ...builds }).length > 0) await trimBuildCache(job.api, built)
  return { ...built, deployedImages }
}
