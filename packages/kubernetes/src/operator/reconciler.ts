import { setMaxListeners } from 'node:events'
import type { Logger } from '@mycelium/interface'
import { messageOf } from '@mycelium/interface/errors'
import { pause } from '@mycelium/interface/system'
import type { KubernetesClient } from '../client.ts'
import { type WithConditions, statusAfter, type Verdict } from '../core/conditions.ts'
import { pathOf, type Resource } from '../core/objects.ts'
import { follow, type Followed } from '../follow.ts'

/** The number of objects reconciled at once, enough to overlap the round trips of commits. */
const WORKERS = 8
const RETRY_MS_MIN = 200
const RETRY_MS_MAX = 30_000

export interface OperatorDeps {
  readonly client: KubernetesClient
  readonly logger: Logger
}

/** Reconciles one object. Resolves with the delay until it is reconciled again, if any, in ms. */
type Reconcile = (key: string) => Promise<number | undefined>

/** A work queue that reconciles each key at most once at a time, and retries with backoff. */
export class Reconciler {
  readonly #deps: OperatorDeps
  readonly #signal: AbortSignal
  readonly #due = new Set<string>()
  readonly #busy = new Map<string, Promise<void>>()
  readonly #later = new Map<string, NodeJS.Timeout>()
  readonly #retryMs = new Map<string, number>()
  readonly #read: Promise<void>[] = []
  #reconcile: Reconcile | undefined

  constructor(deps: OperatorDeps, signal: AbortSignal) {
    this.#deps = deps
    this.#signal = signal
    setMaxListeners(0, signal)
  }

  /** Follows a collection. A change to an item queues the key that `keyOf` returns. */
  follow<Item extends Resource>(
    path: string,
    keyOf: (item: Item) => string | undefined,
  ): Followed<Item> {
    const followed = followLogged<Item>(this.#deps, path, this.#signal, (item) => {
      this.#add(keyOf(item))
    })
    this.#read.push(followed.whole)
    return followed
  }

  /**
   * Waits for the initial lists, then reconciles until the signal aborts and all work has ended.
   */
  async run(reconcile: Reconcile): Promise<void> {
    await Promise.all(this.#read)
    this.#reconcile = reconcile
    this.#next()
    await pause(Infinity, this.#signal)
    await Promise.all(this.#busy.values())
    for (const timer of this.#later.values()) clearTimeout(timer)
  }

  #add(key: string | undefined): void {
    if (key !== undefined) this.#due.add(key)
    this.#next()
  }

  #next(): void {
    const reconcile = this.#reconcile
    if (reconcile === undefined || this.#signal.aborted) return
    for (const key of this.#due) {
      if (this.#busy.size >= WORKERS) return
      if (this.#busy.has(key)) continue
      this.#due.delete(key)
      const work = this.#work(key, reconcile).then(() => {
        this.#busy.delete(key)
        this.#next()
      })
      this.#busy.set(key, work)
    }
  }

  async #work(key: string, reconcile: Reconcile): Promise<void> {
    clearTimeout(this.#later.get(key))
    this.#later.delete(key)
    let againMs: number | undefined
    try {
      againMs = await reconcile(key)
      this.#retryMs.delete(key)
    } catch (error) {
      againMs = this.#retryMs.get(key) ?? RETRY_MS_MIN
      this.#retryMs.set(key, Math.min(2 * againMs, RETRY_MS_MAX))
      const level = againMs === RETRY_MS_MAX ? 'warn' : 'debug'
      this.#deps.logger.log(level, 'reconciling an object failed and will be retried', {
        key,
        error: messageOf(error),
      })
    }
    if (againMs === undefined) return
    const timer = setTimeout(() => this.#add(key), againMs)
    this.#later.set(key, timer)
  }
}

export function followLogged<Item extends Resource>(
  { client, logger }: OperatorDeps,
  path: string,
  signal: AbortSignal,
  onChange: (item: Item) => void = () => {},
): Followed<Item> {
  const onTrouble = (error: unknown): void =>
    logger.log('debug', 'a list or watch failed and will be retried', {
      path,
      error: messageOf(error),
    })
  return follow(client, path, { signal, onChange, onTrouble })
}

/**
 * Writes the `Ready` condition, unless it is current or the object has changed since it was read.
 */
export async function writeCondition(
  client: KubernetesClient,
  object: WithConditions,
  verdict: Verdict,
  signal: AbortSignal,
): Promise<void> {
  const status = statusAfter(object, verdict, Date.now())
  if (status === undefined) return
  const metadata = { resourceVersion: object.metadata.resourceVersion }
  await client.patch(`${pathOf(object)}/status`, { metadata, status }, { signal })
}
