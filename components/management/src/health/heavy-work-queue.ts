/** The I/O shell around {@link HeavyQueue}. */
import type { HeavyJob, HeavyWork } from '@mycelium/component'
import type { AbortOptions, Clock, Defaulted, Logger } from '@mycelium/interface'
import { unlessAborted, withClock } from '@mycelium/interface/system'
import { HeavyQueue } from '../core/health/heavy-queue.ts'

/** How often expiries and the machine's stalls are checked while a job waits. */
const POLL_INTERVAL_MS = 1_000

export interface HeavyWorkQueueDeps {
  readonly clock: Clock
  readonly logger: Logger
  readonly isStalling: () => boolean
}

type Queued = HeavyJob & { readonly begin: () => void }

export class HeavyWorkQueue implements HeavyWork {
  readonly #deps: HeavyWorkQueueDeps
  readonly #queue: HeavyQueue<Queued>
  #cancel = (): void => {}

  constructor(deps: Defaulted<HeavyWorkQueueDeps>, { cores }: { readonly cores: number }) {
    this.#deps = withClock(deps)
    this.#queue = new HeavyQueue(cores)
  }

  async turn(job: HeavyJob, { signal }: AbortOptions): Promise<Disposable> {
    signal?.throwIfAborted()
    const { clock, logger } = this.#deps
    const begun = Promise.withResolvers<void>()
    const queued = { ...job, begin: begun.resolve }
    const since = clock.now()
    const end = (): void => {
      this.#queue.remove(queued)
      this.#advance()
    }
    this.#queue.add(queued, since)
    if (this.#advance().includes(queued)) return { [Symbol.dispose]: end }
    logger.log('info', 'heavy work waits', { job: job.name })
    try {
      await unlessAborted(begun.promise, signal)
    } catch (error) {
      end()
      throw error
    }
    const waitedMs = Math.round(clock.now() - since)
    logger.log('info', 'heavy work begins', { job: job.name, waitedMs })
    return { [Symbol.dispose]: end }
  }

  #advance(): readonly Queued[] {
    const { clock, isStalling } = this.#deps
    const now = clock.now()
    const taken = this.#queue.take(now, { isStalling: isStalling() })
    for (const { begin } of taken) begin()
    this.#cancel()
    if (this.#queue.hasWaiting)
      this.#cancel = clock.schedule(now + POLL_INTERVAL_MS, () => this.#advance())
    return taken
  }
}
