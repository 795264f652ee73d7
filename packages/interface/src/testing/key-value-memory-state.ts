import type { AbortOptions } from '../base.ts'
import type {
  KeyRange,
  KeyValue,
  KeyValueState,
  RangePage,
  ReadOptions,
  Transaction,
  TransactionResult,
  WatchBatch,
  WatchOptions,
} from '../key-value-state.ts'
import {
  checkedTransaction,
  checkKey,
  checkKeyRange,
  checkReadOptions,
  checkTtl,
  checkWatchOptions,
} from './key-value-checks.ts'
import type { MemoryKeyValueGroup } from './key-value-memory-group.ts'
import type { MemoryKeyValueLink } from './key-value-memory-link.ts'
import { MemoryWatch } from './key-value-memory-watch.ts'

/** One client. Its `stale` reads also go to the state, so they never lag. */
export class MemoryKeyValueState implements KeyValueState {
  readonly #link: MemoryKeyValueLink
  readonly #group: MemoryKeyValueGroup

  constructor(link: MemoryKeyValueLink, group: MemoryKeyValueGroup) {
    this.#link = link
    this.#group = group
  }

  async get(key: string, options: ReadOptions = {}): Promise<KeyValue | undefined> {
    checkKey(key)
    checkReadOptions(options)
    const read = (): KeyValue | undefined => this.#group.model.get(key, options.revision)
    return await this.#link.call(read, { kind: 'read', signal: options.signal })
  }

  async range(range: KeyRange, options: ReadOptions = {}): Promise<RangePage> {
    checkKeyRange(range)
    checkReadOptions(options)
    const read = (): RangePage => this.#group.model.range(range, options)
    return await this.#link.call(read, { kind: 'read', signal: options.signal })
  }

  async transact(transaction: Transaction, options: AbortOptions = {}): Promise<TransactionResult> {
    const own = checkedTransaction(transaction)
    const write = (): TransactionResult => this.#group.change((model) => model.transact(own))
    return await this.#link.call(write, { kind: 'write', signal: options.signal })
  }

  async *watch(
    range: KeyRange,
    options: WatchOptions = {},
  ): AsyncGenerator<WatchBatch, void, undefined> {
    checkKeyRange(range)
    checkWatchOptions(options)
    const { from, signal } = options
    signal?.throwIfAborted()
    this.#link.throwIfClosed()
    const watch = new MemoryWatch(this.#link, this.#group.model, { range, from })
    this.#link.addWatch(watch)
    this.#group.addWatch(watch)
    try {
      for (;;) {
        const batch = await watch.read(signal)
        if (batch === undefined) return
        yield batch
      }
    } finally {
      this.#link.deleteWatch(watch)
      this.#group.deleteWatch(watch)
    }
  }

  async grant(ttlMs: number, options: AbortOptions = {}): Promise<{ readonly leaseId: bigint }> {
    checkTtl(ttlMs)
    const write = (): { readonly leaseId: bigint } => ({
      leaseId: this.#group.change((model, now) => model.grant(ttlMs, now)),
    })
    return await this.#link.call(write, { kind: 'write', signal: options.signal })
  }

  async keepAlive(leaseId: bigint, options: AbortOptions = {}): Promise<void> {
    const write = (): void => this.#group.change((model, now) => model.keepAlive(leaseId, now))
    await this.#link.call(write, { kind: 'write', signal: options.signal })
  }

  async revoke(leaseId: bigint, options: AbortOptions = {}): Promise<void> {
    const write = (): void => this.#group.change((model) => model.revoke(leaseId))
    await this.#link.call(write, { kind: 'write', signal: options.signal })
  }
}
