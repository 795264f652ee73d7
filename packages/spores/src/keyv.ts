/**
 * A storage adapter for Keyv, on a member or a client of a store. It does not import Keyv.
 *
 * @packageDocumentation
 */
import { checkOptions, checkType } from '@mycelium/interface/arguments'
import { KEY_TTL_MS_MAX } from './core/protocol/extensions.ts'
import type { KeyCalls } from './calls/key-types.ts'

export interface KeyvAdapterOptions {
  /**
   * The start of all its keys in the store.
   * @default 'keyv/'
   */
  readonly prefix?: string
}

/** What Keyv 5 calls a `KeyvStoreAdapter`. Each `Keyv` needs its own, and sets its `namespace`. */
export interface KeyvAdapter {
  namespace?: string | undefined
  opts: Record<string, unknown>
  get<Value>(key: string): Promise<Value | undefined>
  set(key: string, value: string, ttlMs?: number): Promise<void>
  delete(key: string): Promise<boolean>
  /** Deletes the keys of its namespace. */
  clear(): Promise<void>
  iterator(): AsyncGenerator<string[], void>
  /** Ignores the listener, because every error rejects a call. */
  on(event: string, listener: (error: Error) => void): KeyvAdapter
}

/**
 * Creates an adapter for `new Keyv({ store })`. Closing the store is left to the caller.
 *
 * @throws {TypeError} if an argument is wrong
 */
export function createKeyvAdapter(store: KeyCalls, options?: KeyvAdapterOptions): KeyvAdapter {
  checkType('store', store, ['get', 'put', 'delete', 'deletePrefix', 'list'])
  checkOptions('createKeyvAdapter', options, { prefix: 'string?' })
  const { prefix = 'keyv/' } = options ?? {}
  const start = (): string => `${prefix}${encodeURIComponent(adapter.namespace ?? '')}/`
  const adapter: KeyvAdapter = {
    // Keyv offers `iterator` only for the dialects on its list, and uses the name for nothing else.
    opts: { dialect: 'etcd' },
    // Keyv's type of the result includes the serialized text.
    get: async <Value>(key: string) => (await store.get(start() + key)) as Value | undefined,
    set: async (key, value, ttlMs) => {
      await store.put(start() + key, value, { ttlMs: storeTtlOf(ttlMs) })
    },
    delete: (key) => store.delete(start() + key),
    clear: () => store.deletePrefix(start()),
    async *iterator() {
      const own = start()
      let after: string | undefined
      do {
        const page = await store.list(own, { after })
        for (const { key, value } of page.items) yield [key.slice(own.length), value]
        after = page.next
      } while (after !== undefined)
    },
    on: () => adapter,
  }
  return adapter
}

/** Keyv takes any number, and checks the expiry itself. The store's TTL only frees the space. */
function storeTtlOf(ttlMs: number | undefined): number | undefined {
  return ttlMs !== undefined && ttlMs <= KEY_TTL_MS_MAX ? Math.max(1, Math.ceil(ttlMs)) : undefined
}
