/** Lists and watches the containers of the project. */
import { tidyCause, withoutSecrets } from '../../core/apply/failure-message.ts'
import { DEFINITION_LABEL, TIES_LABEL } from '../../core/apply/guest-model.ts'
import { checkServices, type ServiceStatus } from '../../core/status/service-status.ts'
import { type ExistingContainer, staleServices } from '../../core/apply/stale-services.ts'
import { DEFAULT_BRIDGE } from '../../core/apply/subnets.ts'
import type { ImageIds } from '../../core/apply/versions.ts'
import { EngineUnreachableError } from '../../errors.ts'
import { type EngineApi, unless } from '../api/engine-api.ts'
import { failing, findImage } from './images.ts'
import { listNetworks } from './networks.ts'
import { readAppliedModel, readRoster } from '../api/notes.ts'
import { withAwaitedShares } from './shares.ts'

export interface ContainerMount {
  readonly Type: string
  /** The name of a volume. */
  readonly Name?: string
  /** The path in the guest. */
  readonly Source?: string
  readonly Destination: string
  readonly RW: boolean
}

export interface Container {
  readonly Id: string
  readonly Name: string
  readonly Created: string
  /** The image id. */
  readonly Image: string
  readonly Config: {
    readonly Image: string
    readonly Tty: boolean
    readonly Labels: Readonly<Record<string, string>>
  }
  readonly Mounts: readonly ContainerMount[]
  readonly NetworkSettings?: {
    readonly Networks: Readonly<
      Record<
        string,
        { readonly NetworkID?: string; readonly IPAddress?: string; readonly Links?: unknown }
      >
    > | null
  }
  readonly RestartCount: number
  /** The memory limit is in bytes, and 0 if there is none. */
  readonly HostConfig: { readonly Memory: number }
  readonly State: {
    readonly Status: ServiceStatus['state']
    readonly ExitCode: number
    readonly Error: string
    readonly OOMKilled: boolean
    readonly StartedAt: string
    readonly FinishedAt: string
    readonly Health?: {
      readonly Status: NonNullable<ServiceStatus['health']>
      /** The last checks, oldest first. */
      readonly Log?: readonly { readonly Output: string }[] | null
    }
  }
}

/** The events to watch. `exec` events are excluded, since every health check causes three. */
const CHANGES = ['create', 'start', 'die', 'stop', 'pause', 'unpause', 'destroy', 'health_status']

export const serviceOf = ({ Config }: Container): string =>
  Config.Labels['com.docker.compose.service'] ?? ''

/** Lists the project's containers, sorted by service. */
export async function listContainers(api: EngineApi): Promise<Container[]> {
  const query = { all: '1', filters: JSON.stringify({ label: [DEFINITION_LABEL] }) }
  const containers: Container[] = []
  for (const { Id } of await api.json<{ Id: string }[]>('GET /containers/json', { query })) {
    const container = await api.json<Container>(`GET /containers/${Id}/json`).catch(unless(404))
    if (container) containers.push(container)
  }
  const key = (container: Container): string => `${serviceOf(container)} ${container.Name}`
  return containers.sort((a, b) => (key(a) < key(b) ? -1 : 1))
}

/** Returns a container of a service, running or not. A running one is preferred. */
export async function containerOf(api: EngineApi, service: string): Promise<Container> {
  const containers = await listContainers(api)
  checkServices([service], { known: containers.map(serviceOf) })
  const own = containers.filter((one) => serviceOf(one) === service)
  return own.find(({ State }) => State.Status === 'running') ?? own[0]!
}

export async function listServices(api: EngineApi): Promise<ServiceStatus[]> {
  return await servicesOf(api, await listContainers(api))
}

const startErrorOf = ({ State }: Container): string =>
  State.Status === 'running' ? '' : State.Error

/** Returns the status of each container, in the same order. */
export async function servicesOf(
  api: EngineApi,
  containers: readonly Container[],
): Promise<ServiceStatus[]> {
  const isAllRunning = containers.every(({ State }) => State.Status === 'running')
  const roster = isAllRunning ? { services: {}, stopped: [] } : await readRoster(api)
  // The engine's error can quote a command, with the variables in it.
  const applied = containers.some(startErrorOf) ? await readAppliedModel(api) : undefined
  const secrets = Object.values(applied?.environment ?? {})
  const services = containers.map((container): ServiceStatus => {
    const { Status: state, Health, ExitCode, StartedAt, OOMKilled } = container.State
    const startError = tidyCause(withoutSecrets(startErrorOf(container), secrets))
    const { Memory } = container.HostConfig
    const name = serviceOf(container)
    return {
      name,
      containerId: container.Id,
      image: container.Config.Image,
      state,
      ...(state === 'running' && Health && { health: Health.Status }),
      ...(state === 'exited' && { exitCode: ExitCode }),
      ...(startError && { startError }),
      isStopped: state !== 'running' && roster.stopped.includes(name),
      startedAt: StartedAt,
      ...(OOMKilled && { isOutOfMemory: true }),
      ...(Memory > 0 && { memoryLimitBytes: Memory }),
    }
  })
  return await withAwaitedShares(api, services, roster)
}

/**
 * Returns the services in `definitions` that must be replaced.
 * @param imageIds - the images that these names are about to refer to
 */
export async function findStale(
  api: EngineApi,
  definitions: Readonly<Record<string, string>>,
  imageIds: ImageIds = {},
): Promise<string[]> {
  const coming = new Map(Object.entries(imageIds))
  const existing: ExistingContainer[] = []
  for (const container of await listContainers(api)) {
    const { Config, Created, Image } = container
    const service = serviceOf(container)
    if (!Object.hasOwn(definitions, service)) continue
    existing.push({
      service,
      createdMs: Date.parse(Created),
      isOutdated:
        Config.Labels[DEFINITION_LABEL] !== definitions[service] ||
        (coming.get(Config.Image) ?? (await findImage(api, Config.Image))?.Id) !== Image ||
        (await hasLostNetwork(api, container)),
      tiedTo: Config.Labels[TIES_LABEL]?.match(/\S+/g) ?? [],
    })
  }
  return staleServices(existing)
}

/** True if a network of the container was removed, after which it can never start again. */
async function hasLostNetwork(api: EngineApi, container: Container): Promise<boolean> {
  if (container.State.Status === 'running') return false
  // The default bridge gets a new id at each boot. Before its first start a container has no ids.
  const ids = Object.entries(container.NetworkSettings?.Networks ?? {})
    .filter(
      ([name, { NetworkID = '' }]) => name !== DEFAULT_BRIDGE && ![name, ''].includes(NetworkID),
    )
    .map(([, { NetworkID }]) => NetworkID)
  if (ids.length === 0) return false
  const networks = await listNetworks(api)
  return ids.some((wanted) => networks.every(({ id }) => id !== wanted))
}

/**
 * Yields at once, and then whenever containers have changed. There is no traffic between events.
 */
export async function* containerChanges(api: EngineApi): AsyncGenerator<void, never> {
  const ended = new AbortController()
  try {
    const filters = JSON.stringify({
      type: ['container'],
      label: [DEFINITION_LABEL],
      event: CHANGES,
    })
    // The engine responds before it subscribes. Requesting past events closes that gap.
    const events = await api
      .until(ended.signal)
      .stream('GET /events', { query: { filters, since: '1' } })
    const chunks = events[Symbol.asyncIterator]()
    do yield
    while (!(await chunks.next()).done)
    throw new EngineUnreachableError('it has ended')
  } finally {
    ended.abort()
  }
}

/**
 * Corrects the engine's list of containers. If a container exits while the disk is full, the list
 * still shows it as running, and Compose would not start it. An empty update saves the true state
 * (Moby 26.1: `CheckpointTo` in `container/container.go`, `daemon/update.go`).
 */
export async function correctListedStates(api: EngineApi): Promise<void> {
  const filters = JSON.stringify({ label: [DEFINITION_LABEL], status: ['running', 'restarting'] })
  for (const { Id } of await api.json<{ Id: string }[]>('GET /containers/json', {
    query: { filters },
  })) {
    const container = await api.json<Container>(`GET /containers/${Id}/json`).catch(unless(404))
    if (container?.State.Status !== 'exited') continue
    await api
      .call(`POST /containers/${Id}/update`, { json: {} })
      .catch(unless(404, 409))
      .catch(failing(`service ${serviceOf(container)} cannot start`))
  }
}

/**
 * Rolls back or completes replacements that a killed Compose left. Compose creates the new
 * container under a temporary name, removes the old one and renames the new. Both have the same
 * volumes.
 */
export async function settleReplacements(api: EngineApi): Promise<void> {
  const containers = await listContainers(api)
  for (const { Id, Name, Config } of containers) {
    const old = Config.Labels['com.docker.compose.replace']
    const prefix = `/${old?.slice(0, 12) ?? ''}_`
    if (!Name.startsWith(prefix)) continue
    const isOldThere = containers.some((one) => one.Id === old && one.State.Status !== 'removing')
    const settled = isOldThere
      ? api.call(`DELETE /containers/${Id}`, { query: { force: '1' } })
      : api.call(`POST /containers/${Id}/rename`, { query: { name: Name.slice(prefix.length) } })
    await settled.catch(unless(400, 404, 409))
  }
}
