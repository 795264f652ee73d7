/** Publishes this node's instances in the registry and in its entry, when they change. */
import { ReconcileLoop } from '@mycelium/component'
import type { InstanceEntry } from '../../core/discovery/entry.ts'
import { DEFAULT_INSTANCE, LocalInstances } from '../../discovery/local-instances.ts'
import { announceServices } from '../../discovery/services-budget.ts'
import { generationOf } from '../../group/group.ts'
import { RESERVED_PREFIX, type ServicesContext } from './context.ts'

/** How often the offers of other components and the Raft group are polled. */
const POLL_INTERVAL_MS = 1_000
/** The most instances that one node registers. Every member keeps a copy of each one's record. */
const INSTANCES_MAX = 512

export class ServicesReconciler {
  /** The registered instances. */
  readonly local: LocalInstances
  /** The instances that do not fit into the entry, and so are only in the shared state. */
  omitted: readonly InstanceEntry[] = []
  readonly #context: ServicesContext
  #announced = '[]'

  constructor(context: ServicesContext) {
    this.#context = context
    this.local = new LocalInstances(
      { ...context, changed: () => void this.publish() },
      { instancesMax: INSTANCES_MAX },
    )
  }

  /** The registered instances, followed by those that only the setting `services` gives. */
  get instances(): readonly InstanceEntry[] {
    const { entries } = this.local
    const isRegistered = (service: string): boolean =>
      entries.some((one) => one.service === service && one.name === DEFAULT_INSTANCE)
    const offered = this.#context.serviceDirectory.offered
      .filter(({ service }) => !service.startsWith(RESERVED_PREFIX) && !isRegistered(service))
      .map(({ service, endpoints = [] }): InstanceEntry => {
        return { service, name: DEFAULT_INSTANCE, endpoints, health: 'unchecked' }
      })
    return [...entries, ...offered]
  }

  start(signal: AbortSignal): void {
    const init = { name: 'services', intervalMs: POLL_INTERVAL_MS, signal }
    void new ReconcileLoop(this.#context, init).run(() => this.#announce())
  }

  /** Resolves when the registry has been tried. It never rejects. */
  async publish(): Promise<void> {
    this.#announce()
    await this.#context.serviceDirectory.register(this.local.entries)
  }

  #announce(): void {
    const { gossip, primary } = this.#context
    const epoch = generationOf(primary.status().group ?? '')
    if (epoch !== undefined && epoch !== gossip.own.epoch) gossip.announce({ epoch })
    const { instances } = this
    const text = JSON.stringify(instances)
    if (text === this.#announced) return
    this.#announced = text
    this.omitted = announceServices(gossip, instances)
  }
}
