/** Predicts what a deploy does to volumes, and which services it must not start yet. */
import { composeNameOf } from './compose-name.ts'
import { rosterOf, withDependencies } from './guest-scripts.ts'
import type { ComposeModel, ComposeResource } from '../model/project-source.ts'

/** A volume that a container of the project mounts now. */
export interface MountedVolume {
  readonly name: string
  readonly service: string
  readonly path: string
  /** True if the container's image declares a volume at this path. */
  readonly isOfImage: boolean
}

/** The volumes that the guest has before a deploy. */
export interface GuestVolumes {
  readonly names: readonly string[]
  readonly mounted: readonly MountedVolume[]
}

export interface NamedVolume {
  /** The engine's name. */
  readonly name: string
  readonly resource: ComposeResource
  readonly services: readonly string[]
}

type Project = { readonly name: string; readonly model: ComposeModel }

/** True for the name that the engine gives to a volume without one. */
export const isAnonymous = (name: string): boolean => /^[\da-f]{64}$/.test(name)

/** Shortens the name of an anonymous volume, as Docker shortens ids. */
export const shortVolumeName = (name: string): string =>
  isAnonymous(name) ? name.slice(0, 12) : name

/** Returns the named volumes that services mount. */
export function namedVolumes(project: Project): NamedVolume[] {
  const { model } = project
  return Object.entries(model.volumes ?? {}).flatMap(([key, resource]) => {
    const services = Object.entries(model.services)
      .filter(([, { volumes }]) => volumes?.some((one) => one.source === key))
      .map(([service]) => service)
    const name =
      typeof resource['name'] === 'string' ? resource['name'] : `${composeNameOf(project)}_${key}`
    return services.length > 0 ? [{ name, resource, services }] : []
  })
}

/** Names the volumes that a deploy creates. An anonymous one is named by its service and path. */
export function emptyVolumes(project: Project, { names, mounted }: GuestVolumes): string[] {
  const { services } = project.model
  // A volume with a device shows a directory or a share that has its own contents.
  const named = namedVolumes(project)
    .filter(({ name, resource }) => !names.includes(name) && !resource.driver_opts?.['device'])
    .map(({ name }) => name)
  const anonymous = Object.entries(services).flatMap(([service, { volumes = [] }]) =>
    volumes
      .filter(({ type, source }) => type === 'volume' && !source)
      .filter(
        ({ target }) => !mounted.some((one) => one.service === service && one.path === target),
      )
      .map(({ target }) => `${service}:${target}`),
  )
  return [...named, ...anonymous]
}

/** Returns the volumes that no service mounts after a deploy. */
export function leftVolumes(project: Project, mounted: readonly MountedVolume[]): MountedVolume[] {
  const { services } = project.model
  const wanted = namedVolumes(project)
  const isKept = ({ name, service, path, isOfImage }: MountedVolume): boolean => {
    if (wanted.some((one) => one.name === name)) return true
    if (!Object.hasOwn(services, service)) return false
    const mount = services[service]?.volumes?.find(({ target }) => target === path)
    // Compose hands the old volume on wherever the new container has an anonymous one.
    return mount ? mount.type === 'volume' && !mount.source : isOfImage
  }
  const left = new Map(mounted.map((one) => [one.name, one]))
  for (const { name } of mounted.filter(isKept)) left.delete(name)
  return [...left.values()]
}

/** Describes the volumes that start empty, and those that no service mounts afterwards. */
export function volumeChanges(project: Project, guest: GuestVolumes): string[] {
  return [
    ...emptyVolumes(project, guest).map((name) => `volume ${name}: starts empty`),
    ...leftVolumes(project, guest.mounted).map(
      ({ name, service, path }) =>
        `volume ${shortVolumeName(name)} of ${service}:${path}: left behind with its data. ` +
        `To see it: mycelium data volumes ${project.name}`,
    ),
  ]
}

/** Warns of each service that writes to a volume which `--survive restart` does not keep. */
export function lostVolumeWarnings({ services, volumes: declared = {} }: ComposeModel): string[] {
  return Object.entries(services).flatMap(([name, { volumes = [] }]) => {
    // A volume with a device shows a directory, which is kept as a bind mount is.
    const isAtRisk = volumes.some(
      ({ type, source = '', read_only }) =>
        type === 'volume' && !read_only && !declared[source]?.driver_opts?.['device'],
    )
    return isAtRisk ? `the volumes of ${name} are lost when its host fails` : []
  })
}

/** Returns the model with its external volumes as ordinary ones, which Compose creates. */
export function withOwnVolumes(model: ComposeModel): ComposeModel {
  if (model.volumes === undefined) return model
  const volumes = Object.entries(model.volumes).map(
    ([key, { external: _, ...resource }]) => [key, resource] as const,
  )
  return { ...model, volumes: Object.fromEntries(volumes) }
}

/**
 * Returns the external volumes that may not have their data yet: those that the guest lacks, and
 * those whose services all still wait for their first start.
 */
export function unfilledVolumes(
  project: Project,
  { names, waiting }: { readonly names: readonly string[]; readonly waiting: readonly string[] },
): NamedVolume[] {
  return namedVolumes(project).filter(
    ({ name, resource, services }) =>
      resource.external &&
      (!names.includes(name) || services.every((service) => waiting.includes(service))),
  )
}

/** Returns the services that mount one of these volumes, or depend on one that does. */
export function servicesNeeding(model: ComposeModel, volumes: readonly NamedVolume[]): string[] {
  const roster = rosterOf(model)
  const users = volumes.flatMap(({ services }) => services)
  return Object.keys(model.services).filter((name) =>
    withDependencies(roster, [name]).some((one) => users.includes(one)),
  )
}
