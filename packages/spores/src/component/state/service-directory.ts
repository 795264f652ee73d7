import {
  type Directory,
  isReachable,
  type KnownOffer,
  type NodeContext,
  type NodeDescription,
  type Offer,
} from '@mycelium/component'
import type { NodeId } from '@mycelium/interface'
import type { InstanceEntry } from '../../core/discovery/entry.ts'
import { DEFAULT_INSTANCE } from '../../discovery/local-instances.ts'
import { type OwnRecord, ownRecordOf, RecordPublisher } from '../../discovery/record-publisher.ts'
import type { Registry } from '../../discovery/registry.ts'

/** The detail that marks an instance that is only registered, and that no component serves. */
const DIRECT = 'mycelium-direct'

export interface DirectoryDeps extends Pick<NodeContext, 'logger' | 'fabric' | 'mesh' | 'version'> {
  /** Returns the registry, or undefined until the shared state has started. */
  readonly registry: () => Registry | undefined
}

/**
 * The service directory on top of the registry. It publishes this node's services and lists all.
 */
export class ServiceDirectory implements Directory, AsyncDisposable {
  readonly #deps: DirectoryDeps
  #publisher: RecordPublisher | undefined
  #offered: readonly Offer[] | undefined
  #registered: readonly InstanceEntry[] = []

  constructor(deps: DirectoryDeps) {
    this.#deps = deps
  }

  node(node: NodeId): NodeDescription | undefined {
    return this.#deps.registry()?.node(node)
  }

  offersOf(service: string): readonly KnownOffer[] {
    const known = this.#deps.registry()?.services(service) ?? []
    return known
      .filter(({ details }) => details?.[DIRECT] === undefined)
      .map((offer) => ({ ...offer, isReached: isReachable(this.#deps, offer.node) }))
  }

  watch(changed: () => void, signal: AbortSignal): void {
    this.#deps.registry()?.watch(changed, signal)
  }

  /** The services that this node's components last offered. */
  get offered(): readonly Offer[] {
    return this.#offered ?? []
  }

  /** Publishes the services of this node's components. The next call retries what failed. */
  offer(offers: readonly Offer[]): void {
    this.#offered = offers
    void this.#publish()
  }

  /** Sets the registered instances. Resolves when the registry has been tried. */
  async register(instances: readonly InstanceEntry[]): Promise<void> {
    this.#registered = instances
    await this.#publish()
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.#publisher?.[Symbol.asyncDispose]()
  }

  async #publish(): Promise<void> {
    const { logger, version } = this.#deps
    const registry = this.#deps.registry()
    // Publishing before the first offers are known would withdraw those of the last run.
    if (registry === undefined || this.#offered === undefined) return
    const offered = this.#offered.map(({ service, endpoints = [], details }): OwnRecord => {
      return { service, name: DEFAULT_INSTANCE, endpoints, version, ...(details && { details }) }
    })
    // A registration replaces the offer of the same name, and so adds its probe to it.
    const registered = this.#registered.map((instance): OwnRecord => {
      const offer = offered.find(
        (one) => one.service === instance.service && one.name === instance.name,
      )
      return { ...(offer ?? { details: { [DIRECT]: [] } }), ...ownRecordOf(instance, version) }
    })
    this.#publisher ??= new RecordPublisher({ registry, logger })
    await this.#publisher.publish([...offered, ...registered])
  }
}
