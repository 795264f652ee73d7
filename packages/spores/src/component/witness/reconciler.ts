import { ReconcileLoop } from '@mycelium/component'
import type { ReadOptions } from '@mycelium/interface'
import { Mirror } from '@mycelium/interface/mirror'
import { Serial } from '@mycelium/interface/serial'
import {
  WITNESSES_MAX,
  WITNESSES_PREFIX,
  RECONCILE_RETRY_MS,
  RECONCILE_INTERVAL_MS,
} from '../witness-records/constants.ts'
import type { WitnessContext } from './context.ts'

/** Keeps this node's witness cache in sync with the shared state, and completes witness records. */
export class WitnessReconciler implements AsyncDisposable {
  readonly #context: WitnessContext
  readonly #serial = new Serial()
  readonly #stopped = new AbortController()
  #mirror: Mirror | undefined
  #isStale = true
  #isIdle = false

  constructor(context: WitnessContext) {
    this.#context = context
  }

  start(): void {
    const loop = new ReconcileLoop(this.#context, {
      name: 'witnesses',
      signal: this.#stopped.signal,
      intervalMs: () => (this.#isIdle ? Infinity : RECONCILE_INTERVAL_MS),
      retryMs: RECONCILE_RETRY_MS,
      firstDelayMs: RECONCILE_INTERVAL_MS, // without a quorum the mirror reports nothing
      failureLevel: 'debug',
    })
    const changed = (): void => {
      this.#isStale = true
      loop.wake()
    }
    this.#mirror = new Mirror(this.#context, { prefix: WITNESSES_PREFIX, changed })
    // the last witness may have been removed while this node was off
    void this.#mirror.whole.then(changed)
    void loop.run(() => this.#serial.run(() => this.#reconcile()))
  }

  /** Resolves when the cache includes all earlier writes. */
  refresh(): Promise<void> {
    return this.#serial.run(() => this.#read({ signal: this.#stopped.signal }))
  }

  async [Symbol.asyncDispose](): Promise<void> {
    this.#stopped.abort(new Error('the node stops'))
    await this.#mirror?.stop()
    await this.#serial.run(() => {})
  }

  async #reconcile(): Promise<void> {
    const { keptPlaces, primary } = this.#context
    const options = { signal: this.#stopped.signal }
    try {
      if (keptPlaces.usable.length === 0 && primary.status().votingPlaces !== undefined) {
        // The cache is lost, and without it there may be no quorum for a linearizable read.
        await this.#read({ ...options, consistency: 'stale' })
      }
      this.#isStale ||= keptPlaces.hasRemoved
      while (this.#isStale) {
        this.#isStale = false
        await this.#read(options)
      }
      this.#isIdle = keptPlaces.all.length === 0 && !keptPlaces.hasRemoved
      if (this.#isIdle) return
      await (await import('./handlers.ts')).completeWitnesses(this.#context, options)
    } catch (error) {
      this.#isStale = true
      throw error
    }
  }

  async #read(options: ReadOptions): Promise<void> {
    const { state, keptPlaces, primary } = this.#context
    const { items } = await state.range({ prefix: WITNESSES_PREFIX }, options)
    const first = items.toSorted((one, other) => Number(one.createRevision - other.createRevision))
    await keptPlaces.keep(
      first.slice(0, WITNESSES_MAX).map(({ key, value }) => ({
        id: key.slice(WITNESSES_PREFIX.length),
        value: Buffer.from(value).toString('base64'),
      })),
      primary.status().votingPlaces ?? [],
    )
  }
}
