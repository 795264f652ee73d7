import {
  type Handlers,
  type Links,
  type NodeContext,
  NotReadyError,
  type Offer,
  ReconcileLoop,
  type RunningComponent,
  type SharedState,
  UsageError,
} from '@mycelium/component'
import type { AbortOptions } from '@mycelium/interface'
import type { Instance, InstanceView } from '../core/instance-table.ts'
import type { EndpointInit } from '../endpoint-config.ts'
import { createEndpoint, type Endpoint } from '../endpoint.ts'
import { type InstanceServer, serveInstances, type ServiceTarget } from '../instance-server.ts'
import type { CommandInput, CommandResult } from './commands.ts'
import { formatTarget, parseService, parseTarget } from './service-target.ts'
import type { ENDPOINTS_COMMANDS } from './commands.ts'

/** How late an endpoint hears of instances that come and go. */
const POLL_INTERVAL_MS = 500
/** Endpoints of one daemon. */
const ENDPOINTS_MAX = 64

type ServicesPartDeps = NodeContext & Links & SharedState

export interface EndpointManagerInit {
  /** As the configuration has them: `NAME=HOST:PORT`. */
  readonly services: readonly string[]
  readonly nextId: () => string
}

interface Opened {
  readonly endpoint: Endpoint
  readonly init: EndpointInit
}

/** Why streams go elsewhere; `undefined`: they do not. */
function ailmentOf({ isHealthy, isSuspended, failure }: InstanceView): string | undefined {
  if (isSuspended) return 'there is no link to it now'
  return isHealthy ? undefined : (failure ?? 'its node is not connected')
}

/** Services of this node for others, and endpoints here for services anywhere. */
export class EndpointManager implements RunningComponent<typeof ENDPOINTS_COMMANDS> {
  readonly handlers: Handlers<typeof ENDPOINTS_COMMANDS> = {
    'endpoint.open': (input, options) => this.#open(input, options),
    'endpoint.list': () => this.#list(),
    'endpoint.close': ({ id }) => this.#close(id),
  }
  readonly #deps: ServicesPartDeps
  readonly #init: EndpointManagerInit
  readonly #targets: ReadonlyMap<string, ServiceTarget>
  readonly #server: InstanceServer
  readonly #endpoints = new Map<string, Opened>()
  readonly #stopped = new AbortController()

  constructor(deps: ServicesPartDeps, init: EndpointManagerInit) {
    this.#deps = deps
    this.#init = init
    this.#targets = new Map(
      init.services.flatMap((text) => {
        const parsed = parseService(text)
        return parsed === undefined ? [] : [[parsed.service, parsed.target] as const]
      }),
    )
    this.#server = serveInstances(deps, { services: Object.fromEntries(this.#targets) })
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

  isBusy(): boolean {
    return this.#targets.size + this.#endpoints.size > 0
  }

  offers(): readonly Offer[] {
    return [...this.#targets.keys()].map((service) => ({ service }))
  }

  #instancesOf(service: string): Instance[] {
    const { fabric, directory } = this.#deps
    const nodes = new Map(directory.offersOf(service).map((one) => [one.node, one.isReached]))
    return [...nodes].map(([node, isHealthy]) => {
      const rttMs = fabric.roundTripMs(node)
      return { node, isHealthy, ...(rttMs !== undefined && { rttMs }) }
    })
  }

  /** Opens an endpoint, until it is closed or this node stops. Who has gone meanwhile has none. */
  async #open(
    input: CommandInput<'endpoint.open'>,
    { signal }: AbortOptions,
  ): Promise<CommandResult<'endpoint.open'>> {
    const listen = parseTarget(input.listen)
    if (listen === undefined) {
      throw new UsageError(`--listen ${input.listen}: must be HOST:PORT or unix:/PATH`)
    }
    if (this.#endpoints.size >= ENDPOINTS_MAX) {
      throw new NotReadyError(`${ENDPOINTS_MAX} endpoints are open`, { fix: 'close one' })
    }
    const { service, protocol, strategy } = input
    const timeoutMs = input.timeoutSeconds * 1_000
    const policy =
      input.policy === 'immediate' ? { type: input.policy } : { type: input.policy, timeoutMs }
    const instances = this.#instancesOf(service)
    const init: EndpointInit = { service, listen, protocol, strategy, policy, instances }
    const endpoint = createEndpoint(this.#deps, init)
    await endpoint.start()
    if (signal?.aborted) {
      await endpoint.stop()
      throw signal.reason
    }
    const id = this.#init.nextId()
    this.#endpoints.set(id, { endpoint, init })
    return { id, address: formatTarget(endpoint.address ?? listen), instances: instances.length }
  }

  /** @throws {UsageError} there is none with this id */
  async #close(id: string): Promise<CommandResult<'endpoint.close'>> {
    const opened = this.#endpoints.get(id)
    if (opened === undefined) throw new UsageError(`there is no endpoint ${id} here`)
    this.#endpoints.delete(id)
    await opened.endpoint.stop()
    return {}
  }

  #list(): CommandResult<'endpoint.list'> {
    const endpoints = [...this.#endpoints].map(([id, { endpoint, init }]) => {
      const { connectionCount, waitingCount, instances } = endpoint.stats()
      return {
        id,
        service: init.service,
        address: formatTarget(endpoint.address ?? init.listen),
        protocol: init.protocol ?? 'tcp',
        connections: connectionCount,
        waiting: waitingCount,
        instances: instances.map((instance) => {
          const { node, activeCount: streams } = instance
          const why = ailmentOf(instance)
          return { node, isHealthy: why === undefined, ...(why !== undefined && { why }), streams }
        }),
      }
    })
    return { endpoints }
  }

  async [Symbol.asyncDispose](): Promise<void> {
    this.#stopped.abort(new Error('the node stops'))
    await Promise.all([...this.#endpoints.values()].map(({ endpoint }) => endpoint.stop()))
    await this.#server.stop()
  }
}
