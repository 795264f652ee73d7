/** Updates the registry images of a deployed project, and the configuration of its proxy. */
import type { WantedImage } from '../../core/apply/guest-model.ts'
import { UP } from '../../core/apply/guest-scripts.ts'
import { PROXY_IMAGE } from '../../core/https/proxy-backends.ts'
import type { ProjectSource } from '../../core/model/project-source.ts'
import { serviceChanges, type ServiceStatus } from '../../core/status/service-status.ts'
import {
  afterChange,
  duringUpdate,
  type ImageIds,
  keptImageIds,
  runningVersion,
  type Versions,
} from '../../core/apply/versions.ts'
import { findStale, listServices } from '../resources/containers.ts'
import type { EngineApi } from '../api/engine-api.ts'
import { findImage, pull, pullUntagged, tagImage } from '../resources/images.ts'
import { type Job, withJob } from '../api/job.ts'
import { deployedRoster } from './lifecycle.ts'
import { defineProxy, withNewerProxy } from './newer-proxy.ts'
import { type Notes, readAppliedModel, readNotes } from '../api/notes.ts'
import { removeOldImages } from './old-images.ts'
import { configureRegistries } from '../resources/registries.ts'
import { digestOf } from './rollout.ts'
import { runCompose } from './run-compose.ts'
import { replaceStale } from './start-first.ts'
import { findImageIds, pruneVersions, saveVersion, versionsOf } from './versions.ts'

/** Prepares the engine to pull, and returns the notes and the images that come from a registry. */
export async function prepareUpdate(
  api: EngineApi,
  onProgress: (line: string) => void,
): Promise<{ notes: Notes; images: WantedImage[] }> {
  await deployedRoster(api)
  const notes = await readNotes(api)
  await configureRegistries(api, notes.registries)
  const images: WantedImage[] = []
  for (const image of notes.images.filter(({ name }) => name !== PROXY_IMAGE)) {
    const isLocal = (await findImage(api, image.name))?.RepoDigests.length === 0
    if (isLocal || image.policy === 'never')
      onProgress(`${image.name} is not from a registry, so it is not updated`)
    else images.push(image)
  }
  return { notes, images }
}

/** An interrupted update also leaves services that are created but not started. */
const unstarted = (services: readonly ServiceStatus[]): string[] =>
  services
    .filter(({ state, isStopped }) => state === 'created' && !isStopped)
    .map(({ name }) => name)

/** Returns the versions that an update advances. It cannot complete a deploy that has failed. */
const versionsToAdvance = (notes: Notes): Versions | undefined =>
  notes.applied === '' ? undefined : versionsOf(notes)

export async function wouldUpdate(
  api: EngineApi,
  onProgress: (line: string) => void,
  policy?: WantedImage['policy'],
): Promise<boolean> {
  const { notes, images } = await prepareUpdate(api, onProgress)
  const imageIds: Record<string, string> = {}
  for (const image of images.filter((one) => policy === undefined || one.policy === policy))
    imageIds[image.name] = await pullUntagged(api, image, { logins: notes.logins, onProgress })
  const stale = await findStale(api, notes.definitions, imageIds)
  if (stale.length + unstarted(await listServices(api)).length > 0) return true
  return (await withNewerProxy(api, versionsToAdvance(notes))) !== undefined
}

export async function update(
  api: EngineApi,
  onProgress: (line: string) => void,
  replacesFailure?: boolean,
): Promise<{ changes: string[] }> {
  const { notes, images } = await prepareUpdate(api, onProgress)
  for (const image of images) await pull(api, image, { logins: notes.logins, onProgress })
  const before = await listServices(api)
  const outdated = [...(await findStale(api, notes.definitions)), ...unstarted(before)]
  const versions = versionsToAdvance(notes)
  const isCurrent = outdated.length === 0 && !versions?.unfinished
  if (isCurrent && !(await withNewerProxy(api, versions))) return { changes: [] }
  await withJob(api, 'writes', (job) =>
    replaceServices(job, onProgress, { replacesFailure, renewsProxy: true }),
  )
  return { changes: serviceChanges({ before, after: await listServices(api) }) }
}

/** Moves the tags of services to images that the guest has, and replaces those services. */
export async function useImages(
  api: EngineApi,
  idsByService: ImageIds,
  onProgress: (line: string) => void,
): Promise<void> {
  const versions = versionsToAdvance(await readNotes(api))
  const services = (await readAppliedModel(api))?.model.services ?? {}
  const moved = Object.entries(idsByService).flatMap(([service, id]) => {
    const name = services[service]?.image
    return name === undefined ? [] : { name, id }
  })
  // Beginning again would hide the former version from a revert.
  const isDone = moved.every(({ name, id }) => versions?.current.imageIds[name] === id)
  if (isDone && !versions?.unfinished) return
  await withJob(api, 'writes', (job) => replaceServices(job, onProgress, { moved }))
}

interface Replacing {
  /** The tags that move first. */
  readonly moved?: readonly Record<'name' | 'id', string>[]
  readonly replacesFailure?: boolean | undefined
  /** If true, the proxy also gets the configuration of this release. */
  readonly renewsProxy?: boolean
}

async function replaceServices(
  job: Job,
  onProgress: (line: string) => void,
  { moved = [], replacesFailure, renewsProxy }: Replacing,
): Promise<void> {
  const { api } = job
  let notes = await readNotes(api)
  const before = versionsToAdvance(notes)
  let versions = before && duringUpdate(before, replacesFailure)
  if (versions) await job.save({ notes: JSON.stringify({ ...notes, versions }) })
  const renewed = renewsProxy ? await withNewerProxy(api, versions) : undefined
  if (renewed) notes = await defineProxy(job, renewed, { ...notes, versions })
  for (const image of moved) await tagImage(api, image)
  const reporting = { onProgress, secrets: Object.values(notes.passwords) }
  await replaceStale(job, notes.definitions, reporting, async () => {
    const names = unstarted(await listServices(api))
    if (names.length > 0) await runCompose(job, [...UP, '--no-deps', '--', ...names], reporting)
  })
  if (versions) {
    versions = await saveUpdate(job, { notes, versions, renewed })
    await pruneVersions(job, versions)
  }
  // Only untagged images go, since a deploy that failed may have brought others.
  const { last = [], previous = [] } = notes.deployedImages ?? {}
  const ids = keptImageIds(versions ?? versionsOf(notes))
  await removeOldImages(api, { last: [...last, ...previous, ...ids] }, onProgress)
  await job.run('flush')
}

/** Stores the version that an update has reached, and returns the versions after it. */
async function saveUpdate(
  job: Job,
  update: { notes: Notes; versions: Versions; renewed: ProjectSource | undefined },
): Promise<Versions> {
  const { notes, versions: during, renewed: source } = update
  if (source) {
    const applied = { source, notes: { ...notes, applied: digestOf(source) } }
    return await saveVersion(job, applied, (version) => afterChange(during, version))
  }
  const { key, imageIds: former } = runningVersion(during)
  const imageIds = await findImageIds(job.api, Object.keys(former))
  const versions = afterChange(during, { key, imageIds })
  await job.save({ notes: JSON.stringify({ ...notes, versions }) })
  return versions
}
