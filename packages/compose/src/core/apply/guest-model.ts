/** Derives the model that the guest runs, and the digests that detect changes to it. */
import { composeNameOf } from './compose-name.ts'
import { isWithin, type TakenFile } from './file-merge.ts'
import { withoutGuestSettings } from './kernel-settings.ts'
import {
  type ComposeModel,
  type ComposeService,
  PROJECT_FOLDER,
  type ProjectSource,
  replicasOf,
} from '../model/project-source.ts'

/** The label of every project container: a digest of all its inputs except the image. */
export const DEFINITION_LABEL = 'mycelium.definition'
/** The label that lists the services with which a container is replaced, separated by spaces. */
export const TIES_LABEL = 'mycelium.ties'

export type Digest = (value: unknown) => string

export interface WantedImage {
  readonly name: string
  readonly platform: string
  /** Compose's `pull_policy`. */
  readonly policy: string
}

export interface GuestModel {
  readonly model: ComposeModel
  /** The digest of each service's definition. */
  readonly definitions: Readonly<Record<string, string>>
  /** The digest of the build inputs of each service that is built. */
  readonly builds: Readonly<Record<string, string>>
}

/** Converts a guest path to a project-relative one. The result is empty if it lies outside. */
function inProject(path: unknown): string[] {
  if (typeof path !== 'string' || !isWithin(path, PROJECT_FOLDER)) return []
  return [
    path
      .slice(PROJECT_FOLDER.length + 1)
      .replace(/\/$/, '')
      .replaceAll('$$', '$') || '.',
  ]
}

/** Returns the project paths that services can write to. */
export function writablePaths({ services, volumes = {} }: ComposeModel): string[] {
  const mounts = Object.values(services).flatMap((service) => service.volumes ?? [])
  return [
    ...mounts.filter((mount) => !mount.read_only).map(({ source }) => source),
    ...Object.values(volumes).map((volume) => volume.driver_opts?.['device']),
  ].flatMap(inProject)
}

/** Returns the image name of each service, with Compose's default name for built images. */
export function imageNames(source: ProjectSource): Record<string, string> {
  return Object.fromEntries(
    Object.entries(source.model.services).map(([service, { image }]) => [
      service,
      image ?? `${composeNameOf(source)}-${service}`,
    ]),
  )
}

/** Returns the images that no service builds. */
export function wantedImages(source: ProjectSource): WantedImage[] {
  const services = Object.entries(source.model.services)
  const names = imageNames(source)
  const built = services.filter(([, { build }]) => build).map(([name]) => withTag(names[name]!))
  const wanted = new Map<string, WantedImage>()
  for (const [, { image: name, platform = '', pull_policy: policy = 'missing' }] of services) {
    if (
      name === undefined ||
      built.includes(withTag(name)) ||
      wanted.get(name)?.policy === 'always'
    )
      continue
    wanted.set(name, { name, platform: platform as string, policy: policy as string })
  }
  return [...wanted.values()]
}

/** Adds `:latest` if there is no tag, since the engine would otherwise pull all tags. */
export const withTag = (image: string): string =>
  /:[^/]+$/.test(image) ? image : `${image}:latest`

/** Labels the services of a model with their digests, and computes the build digests. */
export function guestModel(
  source: ProjectSource,
  taken: readonly TakenFile[],
  digest: Digest,
): GuestModel {
  const services: Record<string, ComposeService> = {}
  const definitions: Record<string, string> = {}
  const builds: Record<string, string> = {}
  const files = taken.toSorted((a, b) => (a.path < b.path ? -1 : 1))
  for (const [name, given] of Object.entries(source.model.services)) {
    const service = withoutGuestSettings(withBoundedLogs(given))
    const variablesOf = (value: object): unknown =>
      Object.entries(source.environment).filter(([key]) => JSON.stringify(value).includes(key))
    const ties = tiesOf(service).filter(
      (other) => replicasOf(source.model.services[other] ?? { scale: 0 }) > 0,
    )
    // The bounds are not digested, so that they alone replace no container.
    const own = containerOf(given)
    definitions[name] = digest([own, ties, variablesOf(own), givenTo(service, source, files)])
    services[name] = {
      ...service,
      // `always` differs only in that it would start stopped services at boot.
      ...(service['restart'] === 'always' && { restart: 'unless-stopped' }),
      labels: {
        ...service.labels,
        [DEFINITION_LABEL]: definitions[name],
        [TIES_LABEL]: ties.join(' '),
      },
    }
    if (!service.build) continue
    const inputs = buildInputs(service.build)
    const read = files.filter(({ path }) => inputs.some((input) => isWithin(path, input)))
    builds[name] = digest([
      service.build,
      service.image,
      service['platform'],
      variablesOf(service.build),
      read,
    ])
  }
  return { model: { ...source.model, services }, definitions, builds }
}

/** Gives `json-file` logs, which are unbounded by default, the bounds of the guest's own driver. */
function withBoundedLogs(service: ComposeService): ComposeService {
  const { driver, options = {} } = (service['logging'] ?? {}) as {
    driver?: string
    options?: object
  }
  if (driver !== 'json-file' || 'max-size' in options) return service
  return {
    ...service,
    logging: { driver, options: { 'max-size': '10m', 'max-file': '3', ...options } },
  }
}

/** Returns a service's definition without the keys that do not affect an existing container. */
function containerOf(service: ComposeService): object {
  const without = (value: unknown, ...keys: string[]): unknown =>
    Object.entries(value ?? {}).filter(([key]) => !keys.includes(key))
  return [
    without(service, 'build', 'depends_on', 'deploy', 'pull_policy', 'scale'),
    without(service['deploy'], 'replicas'),
  ]
}

/** Returns the services with which this one is replaced. */
export function tiesOf(service: ComposeService): string[] {
  const shared = ['network_mode', 'ipc', 'pid'].flatMap(
    (key) => /^service:(.+)/.exec(String(service[key]))?.[1] ?? [],
  )
  const lenders = ((service['volumes_from'] ?? []) as string[]).map((one) => one.replace(/:.*/, ''))
  const leaders = Object.entries(service.depends_on ?? {}).filter(
    ([, how]) => 'restart' in how && how.restart,
  )
  return [...new Set([...shared, ...lenders, ...leaders.map(([name]) => name)])]
}

/**
 * Returns the resources that a service is given. A bind-mounted file counts by its content, because
 * a container keeps the old file; a mounted directory shows changes by itself.
 */
function givenTo(
  service: ComposeService,
  { model, environment }: ProjectSource,
  files: readonly TakenFile[],
): unknown {
  const resources = (['secrets', 'configs'] as const).flatMap((kind) =>
    (service[kind] ?? []).map(({ source }) => model[kind]?.[source] ?? {}),
  )
  const paths = [
    ...(service.volumes ?? []).map(({ source }) => source),
    ...resources.map(({ file }) => file),
  ].flatMap(inProject)
  const marks = new Map(files.map(({ path, marks }) => [path, marks[0]]))
  const behind = (path: string, linksLeft: number): string[] => {
    const mark = marks.get(path) ?? 'folder'
    if (!mark.startsWith('link ') || linksLeft === 0) return mark === 'folder' ? [] : [mark]
    return [mark, ...behind(normal(`${path}/../${mark.slice('link '.length)}`), linksLeft - 1)]
  }
  return [
    resources.map((resource) => [resource, environment[resource.environment ?? '']]),
    paths.flatMap((path) => behind(path, LINKS_MAX)),
    (service.volumes ?? []).map(({ source = '' }) => model.volumes?.[source]?.['name']),
    Object.keys(service['networks'] ?? {}).map((network) => model.networks?.[network]?.['name']),
  ]
}

/** The maximum length of a symlink chain, as in Linux. */
const LINKS_MAX = 40

function buildInputs({
  context,
  dockerfile = '.',
  additional_contexts: more,
}: NonNullable<ComposeService['build']>): string[] {
  const recipe = dockerfile.startsWith('/') ? dockerfile : normal(`${context}/${dockerfile}`)
  return [context, recipe, ...Object.values<unknown>({ ...(more as object) })].flatMap(inProject)
}

function normal(path: string): string {
  const parts: string[] = []
  for (const part of path.split('/')) {
    if (part === '..') parts.pop()
    else if (part !== '.') parts.push(part)
  }
  return parts.join('/')
}
