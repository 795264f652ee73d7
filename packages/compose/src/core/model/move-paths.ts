/** Rewrites local paths to guest paths, and collects the files that must be uploaded. */
import { advise, type Advised } from '@mycelium/interface/errors'
import {
  type ComposeModel,
  type ComposeMount,
  type ComposeResource,
  type ComposeService,
  PROJECT_FOLDER,
} from './project-source.ts'
import { SHARES_FOLDER } from './share-mount.ts'
import type { Remarks, RemarksAt } from './outline.ts'
import { literal, unescaped } from './variables.ts'

/** A file or directory that the project refers to. */
export interface NamedPath {
  /** The path relative to the project directory, with symlinks resolved. */
  readonly path: string
  /** True if the engine creates the path when it is missing locally. */
  readonly isOptional?: boolean
  /** True if the path is a build context. */
  readonly isContext?: boolean
  /** That build's Dockerfile, relative to the project directory. */
  readonly dockerfile?: string | undefined
  readonly remarks: Remarks
}

/** Resolves a path relative to the project directory. Returns undefined if it lies outside. */
export type Inside = (path: string) => string | undefined

type Take = (path: string, how: Omit<NamedPath, 'path'>, remedy?: string) => string
type Build = NonNullable<ComposeService['build']>

/**
 * Commonly mounted host paths for which the guest has its own, each with a note on the difference.
 */
const GUESTS_OWN: readonly (readonly [RegExp, string])[] = [
  [/^\/etc\/(?:localtime|timezone)$/, ', which says UTC: set TZ for another zone'],
  [/^(?:\/var)?\/run\/docker\.sock$/, ": it shows this project's containers alone"],
  [/^\/(?:proc|sys|sys\/fs\/cgroup|tmp|(?:usr\/)?lib\/modules)$/, ''],
  [/^\/etc\/(?:machine-id|ssl\/certs(?:\/ca-certificates\.crt)?)$/, ''],
  [/^\/var\/lib\/docker(?:\/volumes|\/containers)?$/, ''],
  [/^\/dev\/(?:net\/tun|fuse|null|zero|shm|u?random)$/, ''],
]

/** Matches devices, sockets and the directories of a host's system, which no guest can replace. */
const OF_MACHINE = [
  /^\/(?:dev|proc|sys|run\/user)(?:\/|$)/,
  /^\/(?:etc|usr|lib|var|run|var\/run)?\/?$/,
  /^\/(?:var\/)?run\/.*[.-]sock(?:et)?$/,
]
/** Through the socket, a service can start containers that the plan knows nothing about. */
const UNPLANNED =
  '. Containers that are started through it get no published ports, ' +
  'and no memory is planned for them'

/** The remedy for a service that cannot do without a part of its machine. */
export const ELSEWHERE = 'otherwise take the service out of this file, and run it with Docker'

/** True if a path is part of a system, and does not hold an application's data. */
export function isSystemPath(path: string): boolean {
  return [...OF_MACHINE, ...GUESTS_OWN.map(([own]) => own)].some((pattern) => pattern.test(path))
}

export function outsideMessage(path: string, remedy = 'copy it there'): Advised {
  return advise(`${path} is outside the project directory, and is not uploaded`, remedy)
}

export function emptyFolderNote(path: string): string {
  return `${path} is not here: it starts as an empty directory in the guest`
}

/** @param placed - the paths of the model that are already the guest's */
export function movePaths(
  { model, placed }: { readonly model: ComposeModel; readonly placed: ReadonlySet<string> },
  inside: Inside,
  at: RemarksAt,
  explainOutside: typeof outsideMessage,
): { readonly model: ComposeModel; readonly named: readonly NamedPath[] } {
  const named: NamedPath[] = []
  const take: Take = (given, how, remedy) => {
    if (placed.has(given)) return given
    const path = inside(unescaped(given))
    if (path === undefined) how.remarks.refuse(explainOutside(given, remedy))
    else named.push({ path, ...how })
    return path === '.' ? PROJECT_FOLDER : `${PROJECT_FOLDER}/${literal(path ?? '')}`
  }
  const services = mapValues(model.services, (service, name) => {
    const within: RemarksAt = (path, hint) => at(['services', name, ...path], hint)
    const { volumes, build } = service
    const options = (service['security_opt'] as readonly string[] | undefined)?.map((option) =>
      option.replace(/(?<=^seccomp[:=])(?!unconfined$|builtin$).+/, (path) =>
        take(path, { remarks: within(['security_opt'], path) }),
      ),
    )
    return {
      ...service,
      ...(volumes && {
        volumes: volumes.map((one) => moveMount(one, take, within(['volumes'], one.target))),
      }),
      ...(build && { build: moveBuild(build, take, inside, within) }),
      ...(options && { security_opt: options }),
    }
  })
  const resources = (['volumes', 'secrets', 'configs'] as const)
    .filter((kind) => model[kind])
    .map((kind) => {
      const move = (one: ComposeResource, name: string): ComposeResource =>
        moveResource(one, take, (path) => at([kind, name, ...path]))
      return [kind, mapValues(model[kind] ?? {}, move)] as const
    })
  return { model: { ...model, services, ...Object.fromEntries(resources) }, named }
}

export function mapValues<From, To>(
  record: Readonly<Record<string, From>>,
  map: (value: From, key: string) => To,
): Record<string, To> {
  return Object.fromEntries(Object.entries(record).map(([key, value]) => [key, map(value, key)]))
}

function moveMount(mount: ComposeMount, take: Take, remarks: Remarks): ComposeMount {
  const { type, source = '', target, bind } = mount
  if ([source, target].some((path) => /^[a-z]:[/\\]|\\/i.test(path)) || type === 'npipe') {
    remarks.refuse(
      advise('this is read as a Windows path', 'write ./DIR, or a name of two letters or more'),
    )
    return mount
  }
  if (type !== 'bind' || source.startsWith(`${SHARES_FOLDER}/`)) return mount
  const own = GUESTS_OWN.find(([pattern]) => pattern.test(source.replace(/\/$/, '')))
  if (own) {
    const more = source.endsWith('docker.sock') && !mount.read_only ? UNPLANNED : ''
    remarks.warn(`${source} is the guest's own${own[1]}${more}`)
    return mount
  }
  if (source === '/' && mount.read_only) {
    remarks.warn("/ is the guest's own: it shows no file of a machine")
    return mount
  }
  if (isSystemPath(source)) {
    remarks.refuse(
      advise(
        `${source} is part of one machine's system, and the project moves between machines`,
        'mount only the directory that has your data, or remove the mount if the ' +
          `service also works without it; ${ELSEWHERE}`,
      ),
    )
    return mount
  }
  const remedy = 'write the target of the link instead'
  return {
    ...mount,
    source: take(source, { isOptional: bind?.create_host_path === true, remarks }, remedy),
  }
}

function moveBuild(build: Build, take: Take, inside: Inside, at: RemarksAt): Build {
  const remarks = at(['build', 'context'])
  if (!build.context.startsWith('/')) {
    remarks.refuse(advise('the guest fetches no sources', 'clone them into the project directory'))
    return build
  }
  const file = build.dockerfile?.replace(/^(?!\/)/, () => `${build.context}/`)
  const dockerfile = file && inside(unescaped(file))
  const context = take(build.context, { isContext: true, dockerfile, remarks })
  if (inside(unescaped(build.context)) === undefined) return build
  const moved = file && take(file, { remarks: at(['build', 'dockerfile']) })
  const more = build['additional_contexts'] as Readonly<Record<string, string>> | undefined
  const moveMore = (path: string): string =>
    path.startsWith('/')
      ? take(path, { isContext: true, remarks: at(['build', 'additional_contexts']) })
      : path
  return {
    ...build,
    context,
    ...(moved && { dockerfile: moved.replace(`${context}/`, '') }),
    ...(more && { additional_contexts: mapValues(more, moveMore) }),
  }
}

function moveResource(resource: ComposeResource, take: Take, at: RemarksAt): ComposeResource {
  const { file, driver_opts: options = {} } = resource
  if (file !== undefined) return { ...resource, file: take(file, { remarks: at(['file']) }) }
  const { device, type, o: flags = '' } = options
  // Templates leave all options empty for an ordinary volume.
  if (device === undefined || type === 'tmpfs' || (device === '' && !type)) return resource
  const remarks = at(['driver_opts', 'device'])
  if (/(?:^|,)r?bind(?:,|$)/.test(flags)) {
    return { ...resource, driver_opts: { ...options, device: take(device, { remarks }) } }
  }
  remarks.refuse(
    advise(
      'the guest mounts no disk from outside',
      'export the data by NFS or SMB, ' + 'and use a volume of type nfs or cifs',
    ),
  )
  return resource
}
