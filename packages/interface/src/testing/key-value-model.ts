import type { MonotonicMs, Revision } from '../base.ts'
import { RANGE_BYTES_MAX, RANGE_LIMIT_DEFAULT } from '../constants.ts'
import {
  KeyValueCompactedError,
  KeyValueFullError,
  KeyValueFutureRevisionError,
  KeyValueLeaseNotFoundError,
} from '../errors.ts'
import type {
  Compare,
  KeyChange,
  KeyRange,
  KeyValue,
  Mutation,
  RangePage,
  ReadOptions,
  Transaction,
  TransactionResult,
} from '../key-value-state.ts'

export interface KeyValueModelInit {
  /**
   * The maximum size of all keys and values.
   * @default 16 MiB
   */
  readonly quotaBytes?: number
  /** @default 1_024 */
  readonly leasesMax?: number
}

const QUOTA_BYTES_DEFAULT: number = 16 * 1_024 * 1_024
const LEASES_DEFAULT = 1_024

interface Item extends KeyValue {
  readonly utf8: Buffer
  readonly leaseId: bigint | undefined
}

/** A snapshot of the whole state at one revision. */
interface Entry {
  readonly revision: Revision
  /** All items, in key order. */
  readonly items: readonly Item[]
  /** The changes of this revision, in key order. */
  readonly changes: readonly KeyChange[]
}

interface Lease {
  readonly ttlMs: number
  readonly deadline: MonotonicMs
}

/**
 * A reference model of a `KeyValueState`, without clients, connections or clocks, for testing other
 * implementations. It keeps a full copy per revision, which is slow but obviously correct. It
 * expects validated arguments and does not copy values.
 *
 * Its methods throw the errors that the contract specifies, and change nothing in that case.
 */
export class KeyValueModel {
  readonly #quotaBytes: number
  readonly #leasesMax: number
  readonly #leases = new Map<bigint, Lease>()
  /** The snapshots of consecutive revisions, oldest first. It is never empty. */
  #entries: Entry[] = [{ revision: 0n, items: [], changes: [] }]
  #leaseIdLast = 0n

  constructor(init: KeyValueModelInit = {}) {
    this.#quotaBytes = init.quotaBytes ?? QUOTA_BYTES_DEFAULT
    this.#leasesMax = init.leasesMax ?? LEASES_DEFAULT
  }

  /** The newest revision, or 0n before the first change. */
  get revision(): Revision {
    return this.#newest.revision
  }

  /** The oldest revision that is kept. */
  get compactRevision(): Revision {
    return this.#oldest.revision
  }

  get(key: string, revision?: Revision): KeyValue | undefined {
    const item = this.#at(revision).items.find((one) => one.key === key)
    return item === undefined ? undefined : keyValueOf(item)
  }

  range(range: KeyRange, options: Pick<ReadOptions, 'limit' | 'revision'> = {}): RangePage {
    const { revision, items: all } = this.#at(options.revision)
    const limit = options.limit ?? RANGE_LIMIT_DEFAULT
    const inside = all.filter(({ key }) => isInRange(range, key))
    const page: Item[] = []
    let bytes = 0
    for (const item of inside) {
      bytes += bytesOf([item])
      if (page.length >= limit || (page.length > 0 && bytes > RANGE_BYTES_MAX)) break
      page.push(item)
    }
    return { items: page.map(keyValueOf), more: page.length < inside.length, revision }
  }

  /** Returns a revision's changes within a range, in key order. */
  changes(range: KeyRange, revision: Revision): readonly KeyChange[] {
    return this.#at(revision).changes.filter(({ key }) => isInRange(range, key))
  }

  transact({ compare, success, failure = [] }: Transaction): TransactionResult {
    const succeeded = compare.every((one) => this.#holds(one))
    const next = this.#itemsByKey()
    for (const mutation of succeeded ? success : failure) this.#apply(mutation, next)
    this.#checkQuota(next)
    this.#commit(next)
    return { succeeded, revision: this.revision }
  }

  /** Discards the revisions before `revision`, if they still exist. */
  compact(revision: Revision): void {
    if (revision > this.revision) throw new KeyValueFutureRevisionError(revision, this.revision)
    this.#entries = this.#entries.filter((entry) => entry.revision >= revision)
  }

  /** Returns the id of the new lease. */
  grant(ttlMs: number, now: MonotonicMs): bigint {
    if (this.#leases.size >= this.#leasesMax) {
      throw new KeyValueFullError(`there are ${this.#leasesMax} leases`)
    }
    const leaseId = ++this.#leaseIdLast
    this.#leases.set(leaseId, { ttlMs, deadline: now + ttlMs })
    return leaseId
  }

  keepAlive(leaseId: bigint, now: MonotonicMs): void {
    const lease = this.#leases.get(leaseId)
    if (lease === undefined) throw new KeyValueLeaseNotFoundError(leaseId)
    this.#leases.set(leaseId, { ttlMs: lease.ttlMs, deadline: now + lease.ttlMs })
  }

  revoke(leaseId: bigint): void {
    if (!this.#leases.delete(leaseId)) return
    const next = this.#itemsByKey()
    for (const item of next.values()) {
      if (item.leaseId === leaseId) next.delete(item.key)
    }
    this.#commit(next)
  }

  /** Returns when the next lease expires unless it is renewed, or undefined if there is none. */
  nextDeadline(): MonotonicMs | undefined {
    const deadlines = [...this.#leases.values()].map(({ deadline }) => deadline)
    return deadlines.length === 0 ? undefined : Math.min(...deadlines)
  }

  /** Ends the expired leases, in the order in which they were granted. */
  expire(now: MonotonicMs): void {
    const due = [...this.#leases].filter(([, { deadline }]) => deadline <= now)
    for (const [leaseId] of due) this.revoke(leaseId)
  }

  /** Renews all leases, as a new grantor must, because it cannot know of earlier keep-alives. */
  renewAll(now: MonotonicMs): void {
    for (const leaseId of this.#leases.keys()) this.keepAlive(leaseId, now)
  }

  get #newest(): Entry {
    return this.#entries.at(-1) as Entry
  }

  get #oldest(): Entry {
    return this.#entries[0] as Entry
  }

  #at(revision = this.revision): Entry {
    if (revision > this.revision) throw new KeyValueFutureRevisionError(revision, this.revision)
    const entry = this.#entries.find((one) => one.revision === revision)
    if (entry === undefined) throw new KeyValueCompactedError(revision, this.compactRevision)
    return entry
  }

  #itemsByKey(): Map<string, Item> {
    return new Map(this.#newest.items.map((item) => [item.key, item]))
  }

  #holds(compare: Compare): boolean {
    const found = this.get(compare.key)
    if ('modRevision' in compare) return (found?.modRevision ?? 0n) === compare.modRevision
    return found !== undefined && Buffer.compare(found.value, compare.value) === 0
  }

  #apply(mutation: Mutation, next: Map<string, Item>): void {
    const revision = this.revision + 1n
    switch (mutation.type) {
      case 'put': {
        const { key, value, leaseId } = mutation
        if (leaseId !== undefined && !this.#leases.has(leaseId)) {
          throw new KeyValueLeaseNotFoundError(leaseId)
        }
        const createRevision = next.get(key)?.createRevision ?? revision
        const utf8 = Buffer.from(key)
        next.set(key, { key, value, createRevision, modRevision: revision, leaseId, utf8 })
        return
      }
      case 'delete':
        for (const key of next.keys()) {
          if (isInRange(mutation.range, key)) next.delete(key)
        }
    }
  }

  #checkQuota(next: ReadonlyMap<string, Item>): void {
    const bytes = bytesOf([...next.values()])
    if (bytes > this.#quotaBytes && bytes > bytesOf(this.#newest.items)) {
      throw new KeyValueFullError(`${bytes} bytes of ${this.#quotaBytes}`)
    }
  }

  #commit(next: ReadonlyMap<string, Item>): void {
    const revision = this.revision + 1n
    const items = [...next.values()].toSorted((a, b) => Buffer.compare(a.utf8, b.utf8))
    const put = items.filter(({ modRevision }) => modRevision === revision)
    const deleted = this.#newest.items.filter(({ key }) => !next.has(key))
    const changes = [
      ...put.map((item) => ({ key: item.key, current: keyValueOf(item) })),
      ...deleted.map(({ key }) => ({ key })),
    ].toSorted((a, b) => compareUtf8(a.key, b.key))
    if (changes.length > 0) this.#entries.push({ revision, items, changes })
  }
}

function keyValueOf({ key, value, createRevision, modRevision }: Item): KeyValue {
  return { key, value, createRevision, modRevision }
}

function bytesOf(items: readonly Item[]): number {
  return items.reduce((sum, { utf8, value }) => sum + utf8.length + value.length, 0)
}

function isInRange(range: KeyRange, key: string): boolean {
  if ('key' in range) return key === range.key
  if ('prefix' in range) return key.startsWith(range.prefix)
  return compareUtf8(range.start, key) <= 0 && compareUtf8(key, range.end) < 0
}

function compareUtf8(a: string, b: string): number {
  return Buffer.compare(Buffer.from(a), Buffer.from(b))
}
