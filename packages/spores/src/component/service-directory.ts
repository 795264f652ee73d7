import type {
  Directory,
  KnownOffer,
  NodeContext,
  NodeDescription,
  Offer,
} from '@mycelium/component'
import type { NodeId } from '@mycelium/interface'
import type { Registry } from '../registry.ts'

/** The instance name of every service, since a node runs one instance of each. */
const INSTANCE_NAME = 'default'

export interface DirectoryDeps extends Pick<NodeContext, 'logger' | 'fabric' | 'version'> {
  /** Returns the registry, or undefined until the shared state has started. */
  readonly registry: () => Registry | undefined
}

/**
 * The service directory on top of the registry. It publishes this node's services and lists all.
 */
export class ServiceDirectory implements Directory, AsyncDisposable {
  readonly #deps: DirectoryDeps
  readonly #stopped = new AbortController()
  /** What was last published, by service and instance. */
  readonly #said = new Map<string, string>()
  #registering: Promise<void> = Promise.resolve()

  constructor(deps: DirectoryDeps) {
    this.#deps = deps
  }

  node(node: NodeId): NodeDescription | undefined {
    return this.#deps.registry()?.node(node)
  }

  offersOf(service: string): readonly KnownOffer[] {
    const { fabric, registry } = this.#deps
    const reached = new Set([fabric.nodeId, ...fabric.peers.map(({ peer }) => peer)])
    const known = registry()?.services(service) ?? []
    return known.map((offer) => ({ ...offer, isReached: reached.has(offer.node) }))
  }

  /** Publishes this node's services in the registry. The next call retries what failed. */
  offer(offers: readonly Offer[]): void {
    const registry = this.#deps.registry()
    if (registry === undefined) return
    const { signal } = this.#stopped
    const { version } = this.#deps
    const own = registry.services().filter(({ node }) => node === this.#deps.fabric.nodeId)
    const offered = new Map(offers.map((offer) => [offer.service, offer]))
    for (const { service, name } of own) {
      if (offered.has(service)) continue
      const withdraw = async () => await registry.deregister(service, name, { signal })
      this.#say(`${service}/${name}`, 'gone', withdraw)
    }
    for (const { service, endpoints = [], details } of offered.values()) {
      const record = { endpoints, version, ...(details && { details }) }
      this.#say(`${service}/${INSTANCE_NAME}`, JSON.stringify(record), () =>
        registry.register(service, INSTANCE_NAME, record, { signal }),
      )
    }
  }

  #say(key: string, what: string, say: () => Promise<void>): void {
    if (this.#said.get(key) === what) return
    this.#said.set(key, what)
    this.#registering = this.#registering.then(say).catch((error: unknown) => {
      if (this.#said.get(key) === what) this.#said.delete(key)
      this.#deps.logger.log('debug', 'service not registered', { key, error: String(error) })
    })
  }

  async [Symbol.asyncDispose](): Promise<void> {
    this.#stopped.abort(new Error('the node stops'))
    await this.#registering
  }
}
