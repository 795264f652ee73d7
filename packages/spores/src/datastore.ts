/**
 * A `Datastore` for libp2p and IPFS, on a member or a client of a store. It needs the optional peer
 * dependency `interface-datastore`.
 *
 * @packageDocumentation
 */
import {
  type AbortOptions,
  KEY_BYTES_MAX,
  type KeyValueState,
  type Mutation,
  TRANSACTION_BYTES_MAX,
  TRANSACTION_MUTATIONS_MAX,
} from '@mycelium/interface'
import { checkOptions, checkType, signalOnly } from '@mycelium/interface/arguments'
import {
  type Batch,
  type Datastore,
  Key,
  type KeyQuery,
  type Pair,
  type Query,
} from 'interface-datastore'
import { readPage } from './calls/key-pages.ts'

export interface DatastoreOptions {
  /**
   * The start of all its keys in the store. Each libp2p host needs its own. A `Key` adds a slash.
   * @default 'datastore'
   */
  readonly prefix?: string
}

/**
 * Creates a datastore. Closing the store is left to the caller.
 *
 * @throws {TypeError} if an argument is wrong
 */
export function createDatastore(
  store: { readonly state: KeyValueState },
  options?: DatastoreOptions,
): Datastore {
  checkType('store', store, 'object')
  checkType('store.state', store.state, ['get', 'range', 'transact'])
  checkOptions('createDatastore', options, { prefix: 'string?' })
  return new StoreDatastore(store.state, options?.prefix ?? 'datastore')
}

type Source<Item> = Iterable<Item> | AsyncIterable<Item>

class StoreDatastore implements Datastore {
  readonly #state: KeyValueState
  readonly #prefix: string

  constructor(state: KeyValueState, prefix: string) {
    this.#state = state
    this.#prefix = prefix
  }

  async put(key: Key, value: Uint8Array, options?: AbortOptions): Promise<Key> {
    await this.#write([{ type: 'put', key: this.#keyOf(key), value }], options)
    return key
  }

  async get(key: Key, options?: AbortOptions): Promise<Uint8Array> {
    const found = await this.#state.get(this.#keyOf(key), signalOnly(options))
    // A member returns the bytes of its state, and the users of a datastore may change theirs.
    if (found !== undefined) return new Uint8Array(found.value)
    // The users of a datastore recognize this error by its name.
    const error = new Error(`the datastore has no key ${key.toString()}`)
    throw Object.assign(error, { name: 'NotFoundError', code: 'ERR_NOT_FOUND' })
  }

  async has(key: Key, options?: AbortOptions): Promise<boolean> {
    return (await this.#state.get(this.#keyOf(key), signalOnly(options))) !== undefined
  }

  async delete(key: Key, options?: AbortOptions): Promise<void> {
    await this.#write([{ type: 'delete', range: { key: this.#keyOf(key) } }], options)
  }

  async *putMany(source: Source<Pair>, options?: AbortOptions): AsyncGenerator<Key> {
    for await (const { key, value } of source) yield await this.put(key, value, options)
  }

  async *getMany(source: Source<Key>, options?: AbortOptions): AsyncGenerator<Pair> {
    for await (const key of source) yield { key, value: await this.get(key, options) }
  }

  async *deleteMany(source: Source<Key>, options?: AbortOptions): AsyncGenerator<Key> {
    for await (const key of source) yield await this.delete(key, options).then(() => key)
  }

  batch(): Batch {
    const mutations = new Map<string, Mutation>()
    return {
      put: (key, value) => {
        mutations.set(key.toString(), { type: 'put', key: this.#keyOf(key), value })
      },
      delete: (key) => {
        mutations.set(key.toString(), { type: 'delete', range: { key: this.#keyOf(key) } })
      },
      commit: async (options) => {
        options?.signal?.throwIfAborted()
        const taken = new Map(mutations)
        for (const part of transactionsOf(taken.values())) await this.#write(part, options)
        for (const [key, one] of taken) if (mutations.get(key) === one) mutations.delete(key)
      },
    }
  }

  query(query: Query, options?: AbortOptions): AsyncGenerator<Pair> {
    return select(this.#pairs(query.prefix, options), query, options)
  }

  queryKeys(query: KeyQuery, options?: AbortOptions): AsyncGenerator<Key> {
    return select(keysOf(this.#pairs(query.prefix, options)), query, options)
  }

  async *#pairs(prefix: string | undefined, options?: AbortOptions): AsyncGenerator<Pair> {
    // Every key begins with a slash, which separates this prefix from longer ones.
    if (prefix && !prefix.startsWith('/')) return
    const start = this.#prefix + (prefix || '/')
    let after: string | undefined
    do {
      const page = await readPage(this.#state, start, { ...signalOnly(options), after })
      for (const { key, value } of page.items) {
        yield { key: new Key(key.slice(this.#prefix.length), false), value: new Uint8Array(value) }
      }
      after = page.next
    } while (after !== undefined)
  }

  #keyOf(key: Key): string {
    return this.#prefix + key.toString()
  }

  async #write(success: readonly Mutation[], options: AbortOptions | undefined): Promise<void> {
    await this.#state.transact({ compare: [], success }, signalOnly(options))
  }
}

/** Splits mutations into as few transactions as the limits allow, with keys of any length. */
function* transactionsOf(mutations: Iterable<Mutation>): Generator<Mutation[]> {
  let part: Mutation[] = []
  let partBytes = 0
  for (const mutation of mutations) {
    const bytes = KEY_BYTES_MAX + (mutation.type === 'put' ? mutation.value.length : 0)
    const isFull = part.length === TRANSACTION_MUTATIONS_MAX
    if (part.length > 0 && (isFull || partBytes + bytes > TRANSACTION_BYTES_MAX)) {
      yield part
      part = []
      partBytes = 0
    }
    part.push(mutation)
    partBytes += bytes
  }
  if (part.length > 0) yield part
}

async function* keysOf(pairs: AsyncIterable<Pair>): AsyncGenerator<Key> {
  for await (const { key } of pairs) yield key
}

interface Selection<Item> {
  readonly filters?: readonly ((item: Item) => boolean)[]
  readonly orders?: readonly ((one: Item, other: Item) => number)[]
  readonly offset?: number
  readonly limit?: number
}

/** Applies all of a query but its prefix. Only an order needs all items in memory. */
async function* select<Item>(
  all: AsyncIterable<Item>,
  { filters = [], orders = [], offset = 0, limit = Infinity }: Selection<Item>,
  options: AbortOptions | undefined,
): AsyncGenerator<Item> {
  let items: Source<Item> = all
  if (orders.length > 0) {
    const sorted: Item[] = []
    for await (const item of all) sorted.push(item)
    for (const order of orders) sorted.sort(order)
    items = sorted
  }
  let index = 0
  for await (const item of items) {
    options?.signal?.throwIfAborted()
    if (index >= offset + limit) return
    if (filters.every((filter) => filter(item)) && index++ >= offset) yield item
  }
}
