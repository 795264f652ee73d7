/** The service instances that this node has registered, with their health probes. */
import type { Clock, Logger } from '@mycelium/interface'
import type { InstanceEntry } from '../core/discovery/entry.ts'
import type { HealthCheck } from '../core/discovery/health-check.ts'
import { quoted } from '../quoted.ts'
import { checkServiceNames } from './registry.ts'
import { HealthMonitor } from './health-monitor.ts'
import { type ProbeConfig, probeConfigOf } from './probe-config.ts'
import { SERVICES_BYTES_MAX, servicesBytes } from './services-budget.ts'

/** The name of an instance whose registration gives none. */
export const DEFAULT_INSTANCE = 'default'
/** The maximum number of endpoints of one instance. */
const ENDPOINTS_MAX = 8
/** An endpoint is a word of printable ASCII, as URLs and multiaddrs are. */
const ENDPOINT = /^[!-~]{1,256}$/

/** One instance of a service on this node. */
export interface Registration {
  /**
   * The instance's name, which tells a node's instances of one service apart.
   * @default 'default'
   */
  readonly name?: string
  /**
   * Up to 8 URLs, multiaddrs or `HOST:PORT` addresses at which other machines reach the instance.
   * @default none: it is reached through its node
   */
  readonly endpoints?: readonly string[]
  /** @default none: the instance is healthy while its node is reachable */
  readonly health?: HealthCheck
}

/** An instance that this node has registered. */
export interface LocalInstance extends InstanceEntry {
  /** Why its last probe failed. Other nodes do not learn this. */
  readonly failure?: string
}

export interface LocalInstancesDeps {
  readonly clock: Clock
  readonly logger: Logger
  /** Is called when an instance is added or removed, or its health changes. */
  readonly changed: () => void
}

export interface LocalInstancesInit {
  /**
   * How many instances there may be. The caller publishes those that do not fit into the node's
   * entry in another way.
   * @default as many as fit into the entry
   */
  readonly instancesMax?: number
}

interface Slot {
  entry: InstanceEntry
  monitor?: HealthMonitor
}

export class LocalInstances implements AsyncDisposable {
  readonly #deps: LocalInstancesDeps
  readonly #instancesMax: number | undefined
  readonly #slots = new Map<string, Slot>()
  #isStopped = false

  constructor(deps: LocalInstancesDeps, { instancesMax }: LocalInstancesInit = {}) {
    this.#deps = deps
    this.#instancesMax = instancesMax
  }

  /** The instances as they are published. */
  get entries(): readonly InstanceEntry[] {
    return [...this.#slots.values()].map(({ entry }) => entry)
  }

  list(): readonly LocalInstance[] {
    return [...this.#slots.values()].map(describe)
  }

  /** @throws {RangeError} if {@link register} would refuse the registration */
  check(service: string, registration: Registration): void {
    this.#prepare(service, registration)
  }

  /**
   * Adds an instance, or replaces the one of that name. Resolves after its first probe. Until then
   * it is failing, unless it replaces a passing one at the same endpoints.
   *
   * @throws {RangeError} if the registration is invalid, or there is no room for it
   */
  async register(service: string, registration: Registration): Promise<LocalInstance> {
    if (this.#isStopped) throw new TypeError('discovery must be running, got a stopped one')
    const { entry, probe } = this.#prepare(service, registration)
    const key = `${service}/${entry.name}`
    const before = this.#slots.get(key)
    const isPassing =
      before?.entry.health === 'passing' && before.entry.endpoints.join() === entry.endpoints.join()
    const slot: Slot = { entry: probe && isPassing ? { ...entry, health: 'passing' } : entry }
    if (probe) slot.monitor = this.#monitor(slot, probe)
    this.#slots.set(key, slot)
    this.#deps.changed()
    await Promise.all([before?.monitor?.stop(), slot.monitor?.probed])
    return describe(slot)
  }

  /** Removes an instance. Returns false if there was none. */
  async deregister(service: string, name: string): Promise<boolean> {
    const slot = this.#slots.get(`${service}/${name}`)
    if (slot === undefined) return false
    this.#slots.delete(`${service}/${name}`)
    this.#deps.changed()
    await slot.monitor?.stop()
    return true
  }

  /** Stops the probes and forgets the instances, without reporting a change. */
  async [Symbol.asyncDispose](): Promise<void> {
    this.#isStopped = true
    const monitors = [...this.#slots.values()].flatMap(({ monitor }) => monitor ?? [])
    this.#slots.clear()
    await Promise.all(monitors.map((monitor) => monitor.stop()))
  }

  #prepare(
    service: string,
    { name = DEFAULT_INSTANCE, endpoints = [], health }: Registration,
  ): { readonly entry: InstanceEntry; readonly probe: ProbeConfig | undefined } {
    checkServiceNames({ service, name })
    // Not every witness can store such a directory, so the service would get no seed file.
    if (service.endsWith('.')) throw new RangeError(`service must not end with ., got ${service}`)
    checkEndpoints(endpoints)
    const probe = health && probeConfigOf(health, endpoints)
    const entry: InstanceEntry = {
      ...{ service, name, endpoints: [...endpoints] },
      health: probe ? 'failing' : 'unchecked',
    }
    const others = this.entries.filter((one) => one.service !== service || one.name !== name)
    this.#checkRoom([...others, entry])
    return { entry, probe }
  }

  #checkRoom(all: readonly InstanceEntry[]): void {
    const countMax = this.#instancesMax
    if (countMax !== undefined) {
      if (all.length <= countMax) return
      throw new RangeError(`a node has at most ${countMax} instances: deregister one`)
    }
    const bytes = servicesBytes(all)
    if (bytes > SERVICES_BYTES_MAX) {
      throw new RangeError(
        `the instances of one node must fit into ${SERVICES_BYTES_MAX} bytes, got ${bytes}: ` +
          'shorten their names and endpoints, or deregister one',
      )
    }
  }

  #monitor(slot: Slot, config: ProbeConfig): HealthMonitor {
    const { clock, logger } = this.#deps
    const changed = (health: InstanceEntry['health']): void => {
      slot.entry = { ...slot.entry, health }
      const { service, name, failure } = describe(slot)
      if (failure === undefined) logger.log('info', 'a health probe passes', { service, name })
      else logger.log('warn', 'a health probe fails', { service, name, error: failure })
      this.#deps.changed()
    }
    return new HealthMonitor({ clock, changed }, config)
  }
}

function describe({ entry, monitor }: Slot): LocalInstance {
  return { ...entry, ...(monitor?.failure !== undefined && { failure: monitor.failure }) }
}

function checkEndpoints(endpoints: readonly string[]): void {
  if (!Array.isArray(endpoints) || endpoints.length > ENDPOINTS_MAX) {
    throw new RangeError(`endpoints must be a list of at most ${ENDPOINTS_MAX} addresses`)
  }
  for (const endpoint of endpoints as readonly unknown[]) {
    if (typeof endpoint === 'string' && ENDPOINT.test(endpoint)) continue
    const got = quoted(endpoint)
    throw new RangeError(`endpoints must have 1 to 256 ASCII characters and no space, got ${got}`)
  }
}
