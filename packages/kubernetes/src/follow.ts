import { pause } from '@mycelium/interface/system'
import type { KubernetesClient } from './client.ts'
import { keyOf, type Resource } from './core/objects.ts'
import { KubernetesRefusedError, statusOf } from './errors.ts'

/** The page size of a list, small enough for the largest objects. */
const PAGE_ITEMS = 150
/** A watch is renewed at this interval, which distinguishes a dead connection from an idle one. */
const WATCH_SECONDS = 60
const RETRY_MS_MIN = 100
/**
 * The longest backoff. More slows the switch to another server; less adds load to a struggling one.
 */
const RETRY_MS_MAX = 2_000

export interface FollowInit<Item extends Resource> {
  /** Stops following. */
  readonly signal: AbortSignal
  /**
   * Called with an item's new or, if deleted, last state, after `items` is updated. Must not throw.
   */
  readonly onChange?: (item: Item) => void
  /** Called with each error. The request is retried automatically. */
  readonly onTrouble?: (error: unknown) => void
}

/** A local cache of a collection, like an informer's store. */
export interface Followed<Item extends Resource> {
  /** The objects by `namespace/name` or by name, without `managedFields`. */
  readonly items: ReadonlyMap<string, Item>
  /** True once the initial list is complete. */
  readonly isWhole: boolean
  /** Resolves when the initial list is complete, or when following has stopped. */
  readonly whole: Promise<void>
}

interface Page<Item> {
  readonly items: readonly Item[]
  readonly metadata: { readonly resourceVersion: string; readonly continue?: string }
}

type WatchEvent<Item> =
  | { readonly type: 'ADDED' | 'MODIFIED' | 'DELETED' | 'BOOKMARK'; readonly object: Item }
  | { readonly type: 'ERROR'; readonly object: { readonly code: number; readonly message: string } }

/**
 * Mirrors a collection: lists it, watches it, and lists again if the history has been compacted.
 *
 * @param path - such as `/api/v1/pods`, optionally with selectors
 */
export function follow<Item extends Resource>(
  client: KubernetesClient,
  path: string,
  init: FollowInit<Item>,
): Followed<Item> {
  return new Follower(client, path, init)
}

class Follower<Item extends Resource> implements Followed<Item> {
  readonly items = new Map<string, Item>()
  readonly whole: Promise<void>
  isWhole = false
  readonly #client: KubernetesClient
  readonly #path: string
  readonly #init: FollowInit<Item>
  /** The last resource version seen. If empty, a new list is needed. */
  #version = ''
  #retryMs = RETRY_MS_MIN

  constructor(client: KubernetesClient, path: string, init: FollowInit<Item>) {
    this.#client = client
    this.#path = path + (path.includes('?') ? '&' : '?')
    this.#init = init
    this.whole = new Promise((resolve) => void this.#run(resolve).finally(resolve))
  }

  async #run(onWhole: () => void): Promise<void> {
    const { signal, onTrouble } = this.#init
    while (!signal.aborted) {
      try {
        if (this.#version === '') await this.#list()
        onWhole()
        await this.#watch()
      } catch (error) {
        if (statusOf(error) === 410) this.#version = ''
        else if (!signal.aborted) onTrouble?.(error)
        this.#retryMs = Math.min(2 * this.#retryMs, RETRY_MS_MAX)
      }
      await pause(this.#retryMs, signal)
    }
  }

  async #list(): Promise<void> {
    const listed = new Map<string, Item>()
    let page: Page<Item> | undefined
    do {
      const next = encodeURIComponent(page?.metadata.continue ?? '')
      const path = `${this.#path}limit=${PAGE_ITEMS}&continue=${next}`
      page = await this.#client.request<Page<Item>>('GET', path, { signal: this.#init.signal })
      for (const item of page.items) listed.set(keyOf(item.metadata), lean(item))
    } while (page.metadata.continue)
    const changed = [
      ...[...this.items].flatMap(([key, item]) => (listed.has(key) ? [] : item)),
      ...[...listed].flatMap(([key, item]) =>
        this.items.get(key)?.metadata.resourceVersion === item.metadata.resourceVersion ? [] : item,
      ),
    ]
    this.items.clear()
    for (const [key, item] of listed) this.items.set(key, item)
    this.#version = page.metadata.resourceVersion
    this.isWhole = true
    for (const item of changed) this.#init.onChange?.(item)
  }

  async #watch(): Promise<void> {
    const { signal, onChange } = this.#init
    const watch = `watch=true&allowWatchBookmarks=true&timeoutSeconds=${WATCH_SECONDS}`
    const path = `${this.#path}${watch}&resourceVersion=${encodeURIComponent(this.#version)}`
    for await (const { type, object } of this.#client.stream<WatchEvent<Item>>(path, { signal })) {
      if (type === 'ERROR') throw new KubernetesRefusedError(object.code, object.message)
      this.#version = object.metadata.resourceVersion ?? ''
      this.#retryMs = RETRY_MS_MIN
      if (type === 'BOOKMARK') continue
      if (type === 'DELETED') this.items.delete(keyOf(object.metadata))
      else this.items.set(keyOf(object.metadata), lean(object))
      onChange?.(object)
    }
  }
}

/** Drops `managedFields`, which is half the size of most objects. */
function lean<Item extends Resource>(item: Item): Item {
  return { ...item, metadata: { ...item.metadata, managedFields: undefined } }
}
