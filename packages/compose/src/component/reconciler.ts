import { isFullNode, type Offer, ReconcileLoop } from '@mycelium/component'
import type { Context } from './context.ts'
import { withEngine } from './engine-access.ts'
import { findGuest } from './guest.ts'
import { healthOffer } from './health-offers.ts'
import type { ProjectRecord } from './store.ts'

/** The service that each full node running this component announces. */
const SERVICE = 'mycelium-projects'
/** The interval for acting on changes, and for retrying an engine. */
const POLL_INTERVAL_MS = 2_000

interface Watch {
  readonly end: AbortController
  done?: Promise<void>
  health?: Offer
}

/** The background loop of a full node, which publishes the health of projects. */
export class Reconciler {
  readonly #context: Context
  /** The running health watches, by project id. */
  readonly #watches = new Map<string, Watch>()

  constructor(context: Context) {
    this.#context = context
  }

  get offers(): readonly Offer[] {
    if (!isFullNode(this.#context)) return []
    const health = [...this.#watches.values()].flatMap((watch) => watch.health ?? [])
    return [{ service: SERVICE }, ...health]
  }

  /** Runs until `signal` aborts. Never rejects. */
  async run(signal: AbortSignal): Promise<void> {
    const { records, membership } = this.#context
    const init = { name: 'projects', intervalMs: POLL_INTERVAL_MS, signal }
    await new ReconcileLoop(this.#context, init).run(async () => {
      const own = records.all.filter(({ keys }) => membership.node in keys)
      await this.#watchOnly(own.filter((record) => this.#isWatcher(record)))
    })
    await this.#watchOnly([])
  }

  /**
   * True if this node watches the project's health: it has the lowest id of the reachable key
   * holders. Watchers only read, so an overlap is safe.
   */
  #isWatcher({ keys, stage }: ProjectRecord): boolean {
    const { directory, membership } = this.#context
    const able = directory
      .offersOf(SERVICE)
      .filter(({ node, isReached }) => isReached && node in keys)
    return stage !== 'new' && able.every(({ node }) => node >= membership.node)
  }

  async #watchOnly(records: readonly ProjectRecord[]): Promise<void> {
    for (const [id, { end, done }] of this.#watches) {
      if (records.some((record) => record.id === id)) continue
      end.abort()
      await done
    }
    for (const record of records.filter(({ id }) => !this.#watches.has(id))) {
      const watch: Watch = { end: new AbortController() }
      this.#watches.set(record.id, watch)
      watch.done = this.#watch(record, watch)
        .catch(this.#noteOf(record))
        .finally(() => this.#watches.delete(record.id))
    }
  }

  async #watch(record: ProjectRecord, watch: Watch): Promise<void> {
    const context = this.#context
    const { signal } = watch.end
    if ((await findGuest(context, record, { signal }))?.state !== 'running') return
    await withEngine(context, record, async (engine) => {
      for await (const containers of engine.watch({ signal }))
        watch.health = healthOffer(record.name, containers)
    })
  }

  #noteOf({ name: project }: ProjectRecord): (error: unknown) => void {
    return (error) =>
      this.#context.logger.log('debug', 'reconciling a project failed and will be retried', {
        project,
        error: String(error),
      })
  }
}
