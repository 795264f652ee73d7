/** Finds what a deploy does to volumes, and the services that it creates without starting them. */
import type { GuestModel } from '../../core/apply/guest-model.ts'
import { CREATE, UP } from '../../core/apply/guest-scripts.ts'
import type { ProjectSource } from '../../core/model/project-source.ts'
import { isUp } from '../../core/status/service-status.ts'
import {
  type MountedVolume,
  namedVolumes,
  servicesNeeding,
  unfilledVolumes,
  volumeChanges,
} from '../../core/apply/volume-changes.ts'
import { findStale, listContainers, listServices, serviceOf } from '../resources/containers.ts'
import type { EngineApi } from '../api/engine-api.ts'
import type { Job } from '../api/job.ts'
import { readRoster } from '../api/notes.ts'
import { type Reporting, runCompose } from './run-compose.ts'
import { allVolumes } from '../resources/volumes.ts'

export interface DeferredStart {
  /** The services that stay stopped until `start`. */
  readonly services: readonly string[]
  /** Why they do, and what to do. */
  readonly notes: readonly string[]
}

/** Describes the volumes that an apply would create or leave behind. */
export async function volumeLines(api: EngineApi, source: ProjectSource): Promise<string[]> {
  const mounted = await mountedVolumes(api)
  return volumeChanges(source, { names: await volumeNames(api, source), mounted })
}

export async function mountedVolumes(api: EngineApi): Promise<MountedVolume[]> {
  const mounted: MountedVolume[] = []
  for (const container of await listContainers(api)) {
    const volumes = container.Mounts.filter(({ Type }) => Type === 'volume')
    if (volumes.length === 0) continue
    const { Config } = await api.json<{ Config: { Volumes?: object | null } }>(
      `GET /images/${container.Image}/json`,
    )
    const declared = Object.keys(Config.Volumes ?? {}).map((path) => path.replace(/\/$/, ''))
    const service = serviceOf(container)
    for (const { Name: name = '', Destination: path } of volumes)
      mounted.push({ name, service, path, isOfImage: declared.includes(path) })
  }
  return mounted
}

/**
 * Finds the services that an apply must not start: all with `isStartDeferred`, and otherwise those
 * that need an external volume whose data the user has yet to copy in. A service that runs and is
 * not replaced is left alone.
 */
export async function findDeferred(
  api: EngineApi,
  source: ProjectSource,
  { definitions }: Pick<GuestModel, 'definitions'>,
): Promise<DeferredStart> {
  const { name, model, isStartDeferred } = source
  const hasExternal = namedVolumes(source).some(({ resource }) => resource.external)
  if (!isStartDeferred && !hasExternal) return { services: [], notes: [] }
  const containers = await listServices(api)
  const stale = await findStale(api, definitions)
  const own = (service: string) => containers.filter((one) => one.name === service)
  const waiting = (await readRoster(api)).stopped.filter((service) =>
    own(service).every(({ state }) => state === 'created'),
  )
  const unfilled = unfilledVolumes(source, { names: await volumeNames(api, source), waiting })
  const wanted = isStartDeferred ? Object.keys(model.services) : servicesNeeding(model, unfilled)
  const services = wanted.filter((service) => stale.includes(service) || !own(service).some(isUp))
  if (services.length === 0) return { services, notes: [] }
  const notes = unfilled.map(
    (volume) =>
      `volume ${volume.name}: external. If it lacks its data: ` +
      `mycelium cp DIRECTORY/. ${name}/volume/${volume.name}:/`,
  )
  return {
    services,
    notes: [...notes, `${services.join(', ')}: not started until you run: mycelium start ${name}`],
  }
}

/** Creates the missing containers, and starts all services but the deferred ones. */
export async function startServices(
  job: Job,
  { source, deferred }: { readonly source: ProjectSource; readonly deferred: DeferredStart },
  reporting: Reporting,
): Promise<void> {
  if (deferred.services.length === 0 && !source.isStartDeferred)
    return await runCompose(job, [...UP, '--remove-orphans'], reporting)
  await runCompose(job, CREATE, reporting)
  const others = Object.keys(source.model.services).filter(
    (service) => !deferred.services.includes(service),
  )
  if (others.length > 0 && !source.isStartDeferred)
    await runCompose(job, [...UP, '--no-deps', '--', ...others], reporting)
}

async function volumeNames(api: EngineApi, source: ProjectSource): Promise<string[]> {
  return namedVolumes(source).length === 0 ? [] : (await allVolumes(api)).map(({ Name }) => Name)
}
