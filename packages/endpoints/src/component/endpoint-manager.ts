import type { Duplex } from 'node:stream'
import {
  type Links,
  type NodeContext,
  NotReadyError,
  type Offer,
  ReconcileLoop,
  type SharedState,
  UsageError,
} from '@mycelium/component'
import type { AbortOptions, NodeId } from '@mycelium/interface'
import type { Instance } from '../core/instance-table.ts'
import type { EndpointInit } from '../endpoint-config.ts'
import { createEndpoint, type Endpoint } from '../endpoint.ts'
import { type InstanceServer, serveInstances, type ServiceTarget } from '../instance-server.ts'
import type { CommandResult } from './commands.ts'
import { formatTarget, parseService } from './service-target.ts'

/** The interval at which endpoints refresh their lists of instances. */
const POLL_INTERVAL_MS = 500
/** The maximum number of endpoints per daemon. */
const ENDPOINTS_MAX = 64

export type EndpointManagerDeps = NodeContext & Links & SharedState

export interface EndpointManagerInit {
  /** The configured services, as `NAME=HOST:PORT`. */
  readonly services: readonly string[]
  readonly nextId: () => string
}

/** Services that every node can reach by itself, so that they need no other node as an instance. */
export interface InnerServices {
  has(service: string): boolean
  connect(service: string): Duplex
}

/** What `ENDPOINTS_SERVICE` adds to a component's context. */
export interface WithEndpoints {
  /** The component adds its services while it runs. An offered service of the same name wins. */
  readonly innerServices: Set<InnerServices>
}

export interface Opened {
  readonly endpoint: Endpoint
  readonly init: EndpointInit
}

/** Serves this node's services to other members, and owns its open endpoints. */
export class EndpointManager implements AsyncDisposable {
  readonly innerServices = new Set<InnerServices>()
  readonly #deps: EndpointManagerDeps
  readonly #init: EndpointManagerInit
  readonly #targets: ReadonlyMap<string, ServiceTarget>
  readonly #server: InstanceServer
  readonly #endpoints = new Map<string, Opened>()
  readonly #stopped = new AbortController()

  constructor(deps: EndpointManagerDeps, init: EndpointManagerInit) {
    this.#deps = deps
    this.#init = init
    this.#targets = new Map(
      init.services.flatMap((text) => {
        const parsed = parseService(text)
        return parsed === undefined ? [] : [[parsed.service, parsed.target] as const]
      }),
    )
    this.#server = serveInstances(deps, {
      services: Object.fromEntries(this.#targets),
      streamTo: (service) => this.#innerOf(service)?.connect(service),
    })
  }

  #innerOf(service: string): InnerServices | undefined {
    return [...this.innerServices].find((one) => one.has(service))
  }

  async start(): Promise<void> {
    await this.#server.start()
    const init = { name: 'endpoints', intervalMs: POLL_INTERVAL_MS, signal: this.#stopped.signal }
    void new ReconcileLoop(this.#deps, init).run(() => this.#updateInstances())
  }

  #updateInstances(): void {
    for (const { endpoint, init } of this.#endpoints.values()) {
      endpoint.setInstances(this.#instancesOf(init.service))
    }
  }

  /** The open endpoints, by id. */
  get endpoints(): ReadonlyMap<string, Opened> {
    return this.#endpoints
  }

  isBusy(): boolean {
    return this.#targets.size + this.#endpoints.size > 0
  }

  offers(): readonly Offer[] {
    return [...this.#targets.keys()].map((service) => ({ service }))
  }

  /** Returns whether the health probe of a node's instance fails. */
  isFailing(service: string, node: NodeId): boolean {
    const offers = this.#deps.directory.offersOf(service)
    return offers.some((one) => one.node === node && one.health === 'failing')
  }

  #instancesOf(service: string): Instance[] {
    const { fabric, directory } = this.#deps
    const offers = directory.offersOf(service)
    if (offers.length === 0 && this.#innerOf(service)) {
      return [{ node: fabric.nodeId, isHealthy: true }]
    }
    const nodes = new Map(
      offers.map((one) => [one.node, one.isReached && one.health !== 'failing']),
    )
    return [...nodes].map(([node, isHealthy]) => {
      const rttMs = fabric.roundTripMs(node)
      return { node, isHealthy, ...(rttMs !== undefined && { rttMs }) }
    })
  }

  /**
   * Opens an endpoint until it is closed or this node stops. If the caller aborts meanwhile, the
   * endpoint is closed again.
   */
  async open(
    wanted: Omit<EndpointInit, 'instances'>,
    { signal }: AbortOptions,
  ): Promise<CommandResult<'endpoint.open'>> {
    if (this.#endpoints.size >= ENDPOINTS_MAX) {
      throw new NotReadyError(`${ENDPOINTS_MAX} endpoints are open`, { fix: 'close one' })
    }
    const instances = this.#instancesOf(wanted.service)
    const init: EndpointInit = { ...wanted, instances }
    const endpoint = createEndpoint(this.#deps, init)
    await endpoint.start()
    if (signal?.aborted) {
      await endpoint.stop()
      throw signal.reason
    }
    const id = this.#init.nextId()
    this.#endpoints.set(id, { endpoint, init })
    return {
      id,
      address: formatTarget(endpoint.address ?? init.listen),
      instances: instances.length,
    }
  }

  /**
   * Closes an endpoint.
   * @throws {UsageError} there is none with this ID
   */
  async close(id: string): Promise<void> {
    const opened = this.#endpoints.get(id)
    if (opened === undefined) throw new UsageError(`there is no endpoint ${id} here`)
    this.#endpoints.delete(id)
    await opened.endpoint.stop()
  }

  async [Symbol.asyncDispose](): Promise<void> {
    this.#stopped.abort(new Error('the node stops'))
    await Promise.all([...this.#endpoints.values()].map(({ endpoint }) => endpoint.stop()))
    await this.#server.stop()
  }
}
