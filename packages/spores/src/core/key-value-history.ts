/**
 * A multi-version key-value store. It keeps each revision's changes and contents until they are
 * compacted. Returned objects are immutable.
 */
import { type KeyRange, type KeyValue, RANGE_BYTES_MAX } from '@mycelium/interface'
import {
  CHANGE_BATCHES_MAX,
  CHANGE_OVERHEAD_BYTES,
  HISTORY_BYTES_MAX,
  HISTORY_REVISIONS_MAX,
  ITEM_OVERHEAD_BYTES,
} from '../constants.ts'
import { SporesWireError } from '../errors.ts'
import { type Expiring, ExpiryHeap } from './extensions/expiry-heap.ts'
import { Fifo } from './fifo.ts'
import { isInRange, keyBytesOf, startOf } from './key-order.ts'
import type { ChangeBatch } from './model.ts'
import { OrderedMap } from './ordered-map.ts'
import { ownedBytes } from './owned-bytes.ts'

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
  readonly base: readonly KeyValue[]
  /** The batches of `compactRevision` (revision 0 has none) and of every later revision. */
  readonly batches: readonly HistoryBatch[]
}

export interface HistoryLimits {
  readonly revisionsMax: number
  readonly bytesMax: number
}

/** A key's item from one revision on. */
interface Version {
  readonly since: number
  /** Undefined if the key was deleted. */
  readonly item: KeyValue | undefined
}

/** All versions of a key that exists, or existed after the compaction revision. */
interface Slot extends Expiring {
  readonly keyBytes: number
  newest: Version
  /** Earlier versions, oldest first. Most keys have none and share one empty list. */
  past: Version[]
}

/**
 * The size of one revision of expiries, which is about 3,000 keys and takes some milliseconds. All
 * replicas must use the same, so it is part of the log's format.
 */
const EXPIRY_BYTES = 256 * 1_024
const NO_PAST: Version[] = []
const LIMITS: HistoryLimits = { revisionsMax: HISTORY_REVISIONS_MAX, bytesMax: HISTORY_BYTES_MAX }

/** Returns what the quota charges for an item. */
export function itemBytes(keyBytes: number, value: Uint8Array): number {
  return keyBytes + value.length + ITEM_OVERHEAD_BYTES
}

/** Returns what the history charges for a change. */
export function changeBytes(keyBytes: number, value: Uint8Array | undefined): number {
  return keyBytes + (value?.length ?? 0) + CHANGE_OVERHEAD_BYTES
}

export class KeyValueHistory {
  readonly #limits: HistoryLimits
  readonly #slots = new OrderedMap<Slot>()
  readonly #expiries = new ExpiryHeap<Slot>()
  readonly #batches = new Fifo<HistoryBatch>()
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
    return this.#slots.get(key)?.newest.item
  }

  /**
   * Yields a range's items in order, as of a revision. A change invalidates the iterator.
   *
   * @throws {RangeError} if the revision is compacted or in the future
   */
  *items(range: KeyRange, revision: number = this.#revision): Generator<KeyValue, void, void> {
    this.#checkRevision(revision)
    for (const slot of this.#slotsIn(range)) {
      const item = versionAt(slot, revision)
      if (item !== undefined) yield item
    }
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
      const item = versionAt(slot, revision)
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
   * Returns a revision's changes in key order.
   * @throws {RangeError} if it is compacted or in the future
   */
  changesOf(revision: number): HistoryBatch['changes'] {
    this.#checkRevision(revision)
    return this.#batches.at(revision - this.#batchesFrom)?.changes ?? []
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
      const { revision, changes: all } = this.#batches.at(at - this.#batchesFrom) as HistoryBatch
      const changes = all.filter(({ key }) => isInRange(range, key))
      if (changes.length === 0) continue
      for (const { key, current } of changes) {
        bytes += changeBytes(keyBytesOf(key), current?.value)
      }
      const isFull = batches.length >= CHANGE_BATCHES_MAX || bytes > RANGE_BYTES_MAX
      if (isFull && batches.length > 0) return { batches, next: at }
      batches.push({ revision, changes })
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
   */
  commit(edits: readonly KeyEdit[]): HistoryBatch {
    const since = ++this.#revision
    const revision = BigInt(since)
    let bytes = 0
    const changes = edits.map((edit) => {
      const { key, keyBytes, value, isNew } = edit
      const slot = this.#slots.get(key)
      const createRevision = (isNew ? undefined : slot?.newest.item?.createRevision) ?? revision
      const item = value && {
        key,
        value: ownedBytes(value),
        createRevision,
        modRevision: revision,
      }
      this.#set(edit, slot, { since, item })
      bytes += changeBytes(keyBytes, value)
      return item === undefined ? { key } : { key, current: item }
    })
    const batch = { revision, changes, bytes }
    this.#pushBatch(batch)
    this.#forgetOldest()
    return batch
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

  #set({ key, keyBytes, expiresAt = 0 }: KeyEdit, slot: Slot | undefined, newest: Version): void {
    const before = slot?.newest.item
    if (before !== undefined) this.#count(-1, keyBytes, before)
    if (newest.item !== undefined) this.#count(1, keyBytes, newest.item)
    this.#versionCount++
    if (slot === undefined) {
      const added = { key, keyBytes, newest, past: NO_PAST, expiresAt: 0, heapIndex: 0 }
      this.#slots.add(key, added)
      return this.#expiries.set(added, expiresAt)
    }
    this.#expiries.set(slot, expiresAt)
    if (slot.past === NO_PAST) slot.past = [slot.newest]
    else slot.past.push(slot.newest)
    slot.newest = newest
  }

  #count(sign: 1 | -1, keyBytes: number, { value }: KeyValue): void {
    this.#itemCount += sign
    this.#stateBytes += sign * itemBytes(keyBytes, value)
  }

  #pushBatch(batch: HistoryBatch): void {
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
      for (const { key } of this.#batches.at(0)?.changes ?? []) this.#forgetPast(key)
    }
  }

  /** Jumps to a later revision without changes, and discards all history before it. */
  skipTo(revision: number): void {
    this.compact(this.#revision)
    while (this.#batches.length > 0) this.#batches.shift()
    this.#historyBytes = 0
    this.#revision = revision
    this.#compactRevision = revision
    this.#pushBatch({ revision: BigInt(revision), changes: [], bytes: 0 })
  }

  /** Drops a key's versions that were replaced at or before the compaction revision. */
  #forgetPast(key: string): void {
    const slot = this.#slots.get(key)
    if (slot === undefined) return
    const { past, newest } = slot
    while (past.length > 0 && (past[1] ?? newest).since <= this.#compactRevision) {
      past.shift()
      this.#versionCount--
    }
    // A leading tombstone is redundant, and a restored snapshot does not have it either.
    const [oldest] = past
    if (
      oldest !== undefined &&
      oldest.item === undefined &&
      oldest.since <= this.#compactRevision
    ) {
      past.shift()
      this.#versionCount--
    }
    if (past.length > 0) return
    slot.past = NO_PAST
    if (newest.item !== undefined || newest.since > this.#compactRevision) return
    this.#slots.delete(key)
    this.#versionCount--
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
    return [...this.#slots.values()].filter(({ newest }) => newest.item !== undefined)
  }

  // ---- snapshots

  /** Captures references to the whole store. Later changes do not affect the image. */
  capture(): HistoryImage {
    const base: KeyValue[] = []
    for (const slot of this.#slots.values()) {
      const item = versionAt(slot, this.#compactRevision)
      if (item !== undefined) base.push(item)
    }
    return {
      revision: this.#revision,
      compactRevision: this.#compactRevision,
      base,
      batches: this.#batches.toArray(),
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
    for (const item of image.base) {
      const keyBytes = keyBytesOf(item.key)
      history.#set({ ...item, keyBytes, isNew: false }, undefined, {
        since: Number(item.modRevision),
        item,
      })
    }
    for (const batch of image.batches) {
      history.#pushBatch(batch)
      const since = Number(batch.revision)
      if (since <= image.compactRevision) continue
      for (const { key, current: item } of batch.changes) {
        const edit = { key, keyBytes: keyBytesOf(key), value: item?.value, isNew: false }
        history.#set(edit, history.#slots.get(key), { since, item })
      }
    }
    return history
  }
}

/** Returns a key's item at a revision. */
function versionAt({ newest, past }: Slot, revision: number): KeyValue | undefined {
  if (newest.since <= revision) return newest.item
  let low = 0
  let high = past.length
  while (low < high) {
    const middle = (low + high) >>> 1
    if ((past[middle] as Version).since <= revision) low = middle + 1
    else high = middle
  }
  return past[low - 1]?.item
}
