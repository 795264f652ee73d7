import type { ReadOptions } from '@mycelium/interface'
import { Serial } from '@mycelium/interface/serial'
import { Mirror } from '../../mirror.ts'
import { PLACES_MAX, PLACES_PREFIX, TEND_AGAIN_MS, TEND_MS } from './constants.ts'
import type { PlacesContext } from './context.ts'

/** Keeps this node's copy of the places as the state has them, and their records complete. */
export class WitnessReconciler implements AsyncDisposable {
  readonly #context: PlacesContext
  readonly #serial = new Serial()
  readonly #stopped = new AbortController()
  #mirror: Mirror | undefined
  #isStale = true
  #cancel = (): void => {}

  constructor(context: PlacesContext) {
    this.#context = context
  }

  start(): void {
    const changed = (): void => {
      this.#isStale = true
      this.#lookIn(0)
    }
    this.#mirror = new Mirror(this.#context, { prefix: PLACES_PREFIX, changed })
    void this.#mirror.whole.then(changed) // the last one may have gone while this node was off
    this.#lookIn(TEND_MS) // without a majority the mirror tells nothing
  }

  /** Resolves when the copy has all that was written before. */
  refresh(): Promise<void> {
    return this.#serial.run(() => this.#read({ signal: this.#stopped.signal }))
  }

  async [Symbol.asyncDispose](): Promise<void> {
    this.#stopped.abort(new Error('the node stops'))
    this.#cancel()
    await this.#mirror?.stop()
    await this.#serial.run(() => {})
  }

  #lookIn(ms: number): void {
    const { clock } = this.#context
    if (this.#stopped.signal.aborted) return
    this.#cancel()
    this.#cancel = clock.schedule(clock.now() + ms, () => void this.#serial.run(() => this.#look()))
  }

  async #look(): Promise<void> {
    const { keptPlaces, logger, primary } = this.#context
    const options = { signal: this.#stopped.signal }
    try {
      if (keptPlaces.usable.length === 0 && primary.status().votingPlaces !== undefined) {
        // The copy is lost, and there may be no majority without it.
        await this.#read({ ...options, consistency: 'stale' })
      }
      this.#isStale ||= keptPlaces.hasRemoved
      while (this.#isStale) {
        this.#isStale = false
        await this.#read(options)
      }
      if (keptPlaces.all.length === 0 && !keptPlaces.hasRemoved) return
      await (await import('./handlers.ts')).completePlaces(this.#context, options)
      this.#lookIn(this.#isStale ? 0 : TEND_MS)
    } catch (error) {
      logger.log('debug', 'places are not up to date', { error: String(error) })
      this.#isStale = true
      this.#lookIn(TEND_AGAIN_MS)
    }
  }

  async #read(options: ReadOptions): Promise<void> {
    const { state, keptPlaces, primary } = this.#context
    const { items } = await state.range({ prefix: PLACES_PREFIX }, options)
    const first = items.toSorted((one, other) => Number(one.createRevision - other.createRevision))
    await keptPlaces.keep(
      first.slice(0, PLACES_MAX).map(({ key, value }) => ({
        id: key.slice(PLACES_PREFIX.length),
        value: Buffer.from(value).toString('base64'),
      })),
      primary.status().votingPlaces ?? [],
    )
  }
}
