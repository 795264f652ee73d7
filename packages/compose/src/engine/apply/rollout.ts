/** The steps that an apply and a revert share: merging the files, and starting the services. */
import { composeNameOf } from '../../core/apply/compose-name.ts'
import { type FileMerge, type FileSides, mergeFiles } from '../../core/apply/file-merge.ts'
import {
  guestModel,
  imageNames,
  wantedImages,
  writablePaths,
} from '../../core/apply/guest-model.ts'
import {
  ACCEPT_VLANS,
  bootScript,
  composeScript,
  rosterOf,
  SETTINGS_FILE,
  TURN_FOLDER,
} from '../../core/apply/guest-scripts.ts'
import { PROXY_SERVICE } from '../../core/https/proxy-backends.ts'
import {
  HOST_VARIABLE,
  type ProjectFile,
  type ProjectSource,
  replicasOf,
} from '../../core/model/project-source.ts'
import { isUp } from '../../core/status/service-status.ts'
import type { ImageIds } from '../../core/apply/versions.ts'
import { withOwnVolumes } from '../../core/apply/volume-changes.ts'
import { ComposeFailedError } from '../../errors.ts'
import { findStale, listServices } from '../resources/containers.ts'
import { type DeferredStart, findDeferred, startServices } from './deferred-start.ts'
import { digest } from '../api/digest.ts'
import type { EngineApi } from '../api/engine-api.ts'
import { adoptFolder, placeFiles, surveyFiles } from './guest-files.ts'
import { dockerConfig, findImage } from '../resources/images.ts'
import type { Job } from '../api/job.ts'
import { keepFiles } from './kept-files.ts'
import { applyKernelSettings } from './kernel-settings.ts'
import { assignSubnets, networkLines } from '../resources/networks.ts'
import type { Notes } from '../api/notes.ts'
import { namedImages } from './old-images.ts'
import { configureRegistries } from '../resources/registries.ts'
import { runCompose } from './run-compose.ts'
import { mountShares, unmountShares } from '../resources/shares.ts'
import { replaceStale } from './start-first.ts'

interface FileSupply {
  readonly source: ProjectSource
  /** Puts files of the source into a staging directory, and returns it. */
  readonly stage: (files: readonly ProjectFile[]) => Promise<string>
}

interface Rollout {
  readonly source: ProjectSource
  readonly deferred: DeferredStart
  readonly onProgress: (line: string) => void
  /** The build inputs of the wanted images. @default those of the source */
  readonly builds?: Notes['builds']
}

/** Digests a source without its files and archives, which are compared separately. */
export const digestOf = (source: ProjectSource): string =>
  digest([composeNameOf(source), source.model, source.environment, source.logins])

export function sidesOf(source: ProjectSource, notes: Notes): FileSides {
  const writable = [...new Set([...notes.writable, ...writablePaths(source.model)])]
  return { here: source.files, taken: notes.files, writable }
}

/** Describes what an apply would do to the services. */
export async function serviceLines(
  api: EngineApi,
  source: ProjectSource,
  notes: Pick<Notes, 'files' | 'builds'> & { readonly imageIds?: ImageIds },
): Promise<string[]> {
  const { definitions, builds } = guestModel(source, notes.files, digest)
  const before = await listServices(api)
  const stale = await findStale(api, definitions, notes.imageIds)
  const deferred = await findDeferred(api, source, { definitions })
  const names = new Set([...Object.keys(definitions), ...before.map(({ name }) => name)])
  return [...names].flatMap((name) => {
    const own = before.filter((one) => one.name === name)
    if (!Object.hasOwn(definitions, name)) return `service ${name}: removed, its volumes are kept`
    const count = replicasOf(source.model.services[name]!)
    if (own.length !== count)
      return `service ${name}: ${own.length === 0 ? 'added' : `scaled to ${count}`}`
    const cost = name === PROXY_SERVICE ? ', which interrupts HTTPS' : ''
    if (stale.includes(name)) return `service ${name}: replaced${cost}`
    if (builds[name] !== notes.builds[name])
      return `service ${name}: built, and replaced if its image changes`
    const isLeft = own.every(isUp) || deferred.services.includes(name)
    return isLeft ? [] : `service ${name}: started`
  })
}

/** True if nothing has changed. Compose is then skipped, as it would rerun completed services. */
export async function isApplied(
  api: EngineApi,
  source: ProjectSource,
  notes: Notes,
): Promise<boolean> {
  if (notes.applied !== digestOf(source) || (await networkLines(api, source)).length > 0)
    return false
  return (await serviceLines(api, source, notes)).length === 0
}

/** Stages and merges the project's files, and makes `notes` durable. */
export async function mergeInto(job: Job, supply: FileSupply, notes: Notes): Promise<FileMerge> {
  const sides = sidesOf(supply.source, notes)
  const { put } = mergeFiles(sides, await surveyFiles(job, sides))
  const stage = await supply.stage(put)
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
  if (notes.versions) await keepFiles(job, merge, guest)
  await adoptFolder(job, sides)
  await placeFiles(job, merge, { stage, guest })
  return merge
}

/** Builds images, replaces and starts services, and returns the notes to store. */
export async function bringUp(job: Job, rollout: Rollout, notes: Notes): Promise<Notes> {
  const { source, onProgress, deferred } = rollout
  const { model, definitions, builds: ofSource } = guestModel(source, notes.files, digest)
  const { builds = ofSource } = rollout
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
  await job.draft(
    'compose',
    composeScript(composeNameOf(source), withOwnVolumes(subnets.model), environment),
  )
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
  await applyKernelSettings(job, source)
  const roster = rosterOf(model)
  if (roster.hasVlans) await job.run(...ACCEPT_VLANS)
  await job.draft('boot', bootScript({ ...roster, stopped: deferred.services }))
  await job.run('commit', 'notes', ...shareDrafts, SETTINGS_FILE, 'boot', 'compose')
  await job.run('touch', `${TURN_FOLDER}/applied`)
  await subnets.removeMisplaced()
  await replaceStale(job, definitions, reporting, () =>
    startServices(job, { source, deferred }, reporting),
  )
  const unused = oldKeys.filter((key) => !shareKeys.includes(key))
  await unmountShares(job.api, unused)
  const last = await namedImages(job, source, built)
  return { ...built, deployedImages: { last, previous: notes.deployedImages?.last } }
}
