/**
 * A multi-version key-value store. It keeps each revision's changes and contents until they are
 * compacted. Returned objects are immutable.
 */
import { type KeyRange, type KeyValue, RANGE_BYTES_MAX } from '@mycelium/interface'
import { CHANGE_BATCHES_MAX, CHANGE_OVERHEAD_BYTES, ITEM_OVERHEAD_BYTES } from '../../constants.ts'
import { SporesWireError } from '../../errors.ts'
import { type Expiring, ExpiryHeap } from './expiry-heap.ts'
import { Fifo } from '../collections/fifo.ts'
import { isInRange, keyBytesOf, startOf } from '../collections/key-order.ts'
import { changeOf, createVersion, itemOf, type Version, versionAt } from './key-version.ts'
import type { ChangeBatch } from '../protocol/model.ts'
import { OrderedMap } from '../collections/ordered-map.ts'

/**
 * The number of revisions kept as history. More lets watches resume after longer breaks and keeps
 * paged reads valid longer; fewer saves memory and snapshot size. At 100 changes a second it covers
 * 100 s, many times the length of an election or a restart.
 */
export const HISTORY_REVISIONS_MAX = 10_000
/**
 * The maximum size of the history: the keys, values and `CHANGE_OVERHEAD_BYTES` of all
 * changes.
 */
export const HISTORY_BYTES_MAX: number = 16 * 2 ** 20

/** What a revision does to one key. */
export interface KeyEdit {
  readonly key: string
  /** The key's size in UTF-8. */
  readonly keyBytes: number
  /** The new value, or undefined to delete the key, which must then exist. */
  readonly value: Uint8Array | undefined
  /** True if the key is created, which includes after a delete in the same transaction. */
  readonly isNew: boolean
  /** The store's time at which the key expires. If absent or 0, it has no TTL from now on. */
  readonly expiresAt?: number
}

/** The changes of one revision, in key order. */
export interface HistoryBatch extends ChangeBatch {
  /** The size as {@link HISTORY_BYTES_MAX} counts it. */
  readonly bytes: number
}

/** A point-in-time image of the store, made of references. */
export interface HistoryImage {
  readonly revision: number
  readonly compactRevision: number
  /** The items at `compactRevision`, in key order. */
  readonly base: Iterable<KeyValue> & { readonly length: number }
  /** The batches of `compactRevision` (revision 0 has none) and of every later revision. */
  readonly batches: Iterable<HistoryBatch>
}

export interface HistoryLimits {
  readonly revisionsMax: number
  readonly bytesMax: number
}

/** A key that exists, or existed after the compaction revision. */
interface Slot extends Expiring {
  readonly keyBytes: number
  newest: Version
}

/** The versions that one revision has created, in key order. */
interface StoredBatch {
  readonly revision: number
  readonly versions: readonly Version[]
  readonly bytes: number
}

/**
 * The size of one revision of expiries, which is about 3,000 keys and takes some milliseconds. All
 * replicas must use the same, so it is part of the log's format.
 */
const EXPIRY_BYTES = 256 * 1_024
const LIMITS: HistoryLimits = { revisionsMax: HISTORY_REVISIONS_MAX, bytesMax: HISTORY_BYTES_MAX }

type Sized = { readonly length: number }

/** Returns what the quota charges for an item. */
export function itemBytes(keyBytes: number, value: Sized): number {
  return keyBytes + value.length + ITEM_OVERHEAD_BYTES
}

/** Returns what the history charges for a change. */
export function changeBytes(keyBytes: number, value: Sized | undefined): number {
  return keyBytes + (value?.length ?? 0) + CHANGE_OVERHEAD_BYTES
}

export class KeyValueHistory {
  readonly #limits: HistoryLimits
  readonly #slots = new OrderedMap<Slot>()
  readonly #expiries = new ExpiryHeap<Slot>()
  readonly #batches = new Fifo<StoredBatch>()
  #revision = 0
  #compactRevision = 0
  #itemCount = 0
  #versionCount = 0
  #stateBytes = 0
  #historyBytes = 0

  /** @param limits - the history's limits, which must be equal on all replicas */
  constructor(limits: HistoryLimits = LIMITS) {
    this.#limits = limits
  }

  /** The newest revision, or 0 if nothing has changed yet. */
  get revision(): number {
    return this.#revision
  }

  /** The oldest revision that can be read and whose changes are known. */
  get compactRevision(): number {
    return this.#compactRevision
  }

  /** The size of all current items, as {@link itemBytes} counts it. */
  get stateBytes(): number {
    return this.#stateBytes
  }

  get historyBytes(): number {
    return this.#historyBytes
  }

  /** The number of current items. */
  get itemCount(): number {
    return this.#itemCount
  }

  /** The number of stored versions of all keys, including tombstones. */
  get versionCount(): number {
    return this.#versionCount
  }

  // ---- reading

  get(key: string): KeyValue | undefined {
    return itemOf(this.#slots.get(key)?.newest)
  }

  /** Returns the size of a key's current value, or undefined if the key does not exist. */
  valueBytesOf(key: string): number | undefined {
    return this.#slots.get(key)?.newest.value?.length
  }

  /** Yields the current keys of a range in order. A change invalidates the iterator. */
  *keys(range: KeyRange): Generator<string, void, void> {
    for (const { key, newest } of this.#slotsIn(range)) if (newest.value !== undefined) yield key
  }

  *#slotsIn(range: KeyRange): Generator<Slot, void, void> {
    if ('key' in range) {
      const slot = this.#slots.get(range.key)
      if (slot !== undefined) yield slot
      return
    }
    for (const slot of this.#slots.from(startOf(range))) {
      if (!isInRange(range, slot.key)) return
      yield slot
    }
  }

  /**
   * Returns at most `limit` items and `RANGE_BYTES_MAX` bytes, but at least one item. A limit of
   * `Infinity` returns all.
   *
   * @throws {RangeError} if the revision is compacted or in the future
   */
  page(
    range: KeyRange,
    limit: number,
    revision: number = this.#revision,
  ): { readonly items: readonly KeyValue[]; readonly more: boolean } {
    const items: KeyValue[] = []
    const bytesMax = limit === Infinity ? Infinity : RANGE_BYTES_MAX
    let bytes = 0
    this.#checkRevision(revision)
    for (const slot of this.#slotsIn(range)) {
      const item = itemOf(versionAt(slot.newest, revision))
      if (item === undefined) continue
      bytes += slot.keyBytes + item.value.length
      if (items.length >= limit || (bytes > bytesMax && items.length > 0)) {
        return { items, more: true }
      }
      items.push(item)
    }
    return { items, more: false }
  }

  /**
   * Returns the keys that a revision changed, in order.
   * @throws {RangeError} if it is compacted or in the future
   */
  changedKeys(revision: number): readonly string[] {
    this.#checkRevision(revision)
    return this.#batches.at(revision - this.#batchesFrom)?.versions.map(({ key }) => key) ?? []
  }

  /**
   * Returns as many changes to a key range, starting at revision `from`, as fit into one response:
   * at most {@link CHANGE_BATCHES_MAX} batches and `RANGE_BYTES_MAX` bytes, but at least one batch.
   * `next` is the revision to continue from.
   *
   * @throws {RangeError} if `from` is compacted
   */
  changesFrom(
    range: KeyRange,
    from: number,
  ): { readonly batches: readonly ChangeBatch[]; readonly next: number } {
    if (from > this.#revision) return { batches: [], next: from }
    this.#checkRevision(from)
    const batches: ChangeBatch[] = []
    let bytes = 0
    for (let at = Math.max(from, this.#batchesFrom); at <= this.#revision; at++) {
      const { versions } = this.#batches.at(at - this.#batchesFrom) as StoredBatch
      const found = versions.filter(({ key }) => isInRange(range, key))
      if (found.length === 0) continue
      for (const { key, value } of found) bytes += changeBytes(keyBytesOf(key), value)
      const isFull = batches.length >= CHANGE_BATCHES_MAX || bytes > RANGE_BYTES_MAX
      if (isFull && batches.length > 0) return { batches, next: at }
      batches.push({ revision: BigInt(at), changes: found.map(changeOf) })
    }
    return { batches, next: this.#revision + 1 }
  }

  /** The revision of the first stored batch. */
  get #batchesFrom(): number {
    return Math.max(1, this.#compactRevision)
  }

  #checkRevision(revision: number): void {
    if (revision < this.#compactRevision || revision > this.#revision) {
      const known = `${this.#compactRevision}..${this.#revision}`
      throw new RangeError(`revision must be in ${known}, got ${revision}`)
    }
  }

  // ---- writing

  /**
   * Creates a revision.
   * @param edits - at least one, in key order, with each key once
   * @returns a function that returns its changes
   */
  commit(edits: readonly KeyEdit[]): () => HistoryBatch {
    const revision = ++this.#revision
    let bytes = 0
    const versions = edits.map((edit) => {
      const slot = this.#slots.get(edit.key)
      const isKept = !edit.isNew && slot?.newest.value !== undefined
      bytes += changeBytes(edit.keyBytes, edit.value)
      return this.#set(edit, slot, {
        since: revision,
        created: isKept ? slot.newest.created : revision,
      })
    })
    const batch = { revision, versions, bytes }
    this.#pushBatch(batch)
    this.#forgetOldest()
    return () => batchOf(batch)
  }

  /** Compacts to the limits. Replicas have equal logs and limits, so they all compact alike. */
  #forgetOldest(): void {
    while (
      this.#compactRevision < this.#revision &&
      (this.#batches.length > this.#limits.revisionsMax ||
        this.#historyBytes > this.#limits.bytesMax)
    ) {
      this.compact(this.#compactRevision + 1)
    }
  }

  #set(
    { key, keyBytes, value, expiresAt = 0 }: Omit<KeyEdit, 'isNew'>,
    slot: Slot | undefined,
    revisions: Pick<Version, 'since' | 'created'>,
  ): Version {
    // The versions of a key share one string.
    const newest = createVersion({ key: slot?.key ?? key, value }, revisions, slot?.newest)
    this.#count(-1, keyBytes, slot?.newest.value)
    this.#count(1, keyBytes, value)
    this.#versionCount++
    const own = slot ?? { key, keyBytes, newest, expiresAt: 0, heapIndex: 0 }
    if (slot === undefined) this.#slots.add(key, own)
    own.newest = newest
    this.#expiries.set(own, expiresAt)
    return newest
  }

  #count(sign: 1 | -1, keyBytes: number, value: Sized | undefined): void {
    if (value === undefined) return
    this.#itemCount += sign
    this.#stateBytes += sign * itemBytes(keyBytes, value)
  }

  #pushBatch(batch: StoredBatch): void {
    this.#batches.push(batch)
    this.#historyBytes += batch.bytes
  }

  /** Discards the history before `revision`, or before the newest revision if that is lower. */
  compact(revision: number): void {
    const until = Math.min(revision, this.#revision)
    while (this.#compactRevision < until) {
      // Revision 0 has no batch.
      if (this.#compactRevision > 0) this.#historyBytes -= this.#batches.shift()?.bytes ?? 0
      this.#compactRevision++
      for (const version of this.#batches.at(0)?.versions ?? []) this.#forgetBefore(version)
    }
  }

  /** Jumps to a later revision without changes, and discards all history before it. */
  skipTo(revision: number): void {
    this.compact(this.#revision)
    while (this.#batches.length > 0) this.#batches.shift()
    this.#historyBytes = 0
    this.#revision = revision
    this.#compactRevision = revision
    this.#pushBatch({ revision, versions: [], bytes: 0 })
  }

  /** Drops what a version of the compaction revision has replaced. */
  #forgetBefore(version: Version): void {
    if (version.previous?.value !== undefined) this.#versionCount--
    version.previous = undefined
    if (version.value !== undefined) return
    // A leading tombstone is redundant, and a restored snapshot does not have it either.
    this.#versionCount--
    if (this.#slots.get(version.key)?.newest === version) this.#slots.delete(version.key)
  }

  // ---- TTLs

  /** The earliest expiry time, or undefined if no key has a TTL. */
  get nextExpiry(): number | undefined {
    return this.#expiries.first?.expiresAt
  }

  /** Returns a key's expiry time, or 0 if it has no TTL. */
  expiryOf(key: string): number {
    return this.#slots.get(key)?.expiresAt ?? 0
  }

  /** Removes the TTLs of the first keys that are due, and returns their deletions to commit. */
  takeExpired(timeMs: number): KeyEdit[] {
    const edits: KeyEdit[] = []
    for (let bytes = 0; bytes < EXPIRY_BYTES;) {
      const slot = this.#expiries.first
      if (slot === undefined || slot.expiresAt > timeMs) break
      this.#expiries.set(slot, 0)
      edits.push({ key: slot.key, keyBytes: slot.keyBytes, value: undefined, isNew: false })
      bytes += changeBytes(slot.keyBytes, undefined)
    }
    return edits
  }

  /** Returns the expiry time of each current key in key order, or none if no key has a TTL. */
  captureExpiries(): number[] {
    if (this.nextExpiry === undefined) return []
    return this.#currentSlots().map(({ expiresAt }) => expiresAt)
  }

  /** @throws {SporesWireError} unless the times are from {@link captureExpiries} of these keys */
  restoreExpiries(expiries: readonly number[]): void {
    if (expiries.length === 0) return
    if (expiries.length !== this.#itemCount) throw new SporesWireError('TTLs and keys differ')
    this.#currentSlots().forEach((slot, at) => this.#expiries.set(slot, expiries[at] ?? 0))
  }

  #currentSlots(): Slot[] {
    return [...this.#slots.values()].filter(({ newest }) => newest.value !== undefined)
  }

  // ---- snapshots

  /** Captures references to the whole store. Later changes do not affect the image. */
  capture(): HistoryImage {
    const base: Version[] = []
    for (const { newest } of this.#slots.values()) {
      const version = versionAt(newest, this.#compactRevision)
      if (version?.value !== undefined) base.push(version)
    }
    return {
      revision: this.#revision,
      compactRevision: this.#compactRevision,
      base: mapLazily(base, (version) => itemOf(version) as KeyValue),
      batches: mapLazily(this.#batches.toArray(), batchOf),
    }
  }

  /**
   * Rebuilds a store from an image.
   * @param limits - as in the constructor
   */
  static restore(image: HistoryImage, limits?: HistoryLimits): KeyValueHistory {
    const history = new KeyValueHistory(limits)
    history.#revision = image.revision
    history.#compactRevision = image.compactRevision
    for (const item of image.base) history.#restore(item.key, item, Number(item.modRevision))
    for (const { revision: at, changes, bytes } of image.batches) {
      const revision = Number(at)
      const versions = changes.map(({ key, current }) => {
        if (revision > image.compactRevision) return history.#restore(key, current, revision)
        // What the compaction revision has put is in the base.
        const revisions = { since: revision, created: 0 }
        return history.#slots.get(key)?.newest ?? createVersion({ key }, revisions, undefined)
      })
      history.#pushBatch({ revision, versions, bytes })
    }
    return history
  }

  #restore(key: string, item: KeyValue | undefined, since: number): Version {
    const edit = { key, keyBytes: keyBytesOf(key), value: item?.value }
    const created = Number(item?.createRevision ?? 0)
    return this.#set(edit, this.#slots.get(key), { since, created })
  }
}

function batchOf({ revision, versions, bytes }: StoredBatch): HistoryBatch {
  return { revision: BigInt(revision), changes: versions.map(changeOf), bytes }
}

function mapLazily<From, To>(
  list: readonly From[],
  map: (one: From) => To,
): Iterable<To> & { readonly length: number } {
  return {
    length: list.length,
    *[Symbol.iterator]() {
      for (const one of list) yield map(one)
    },
  }
}
