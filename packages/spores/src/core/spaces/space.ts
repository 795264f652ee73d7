/** One key space: its keys, their history, and its leases. */
import { checkType } from '@mycelium/interface/arguments'
import { ITEM_OVERHEAD_BYTES } from '../../constants.ts'
import { Fifo } from '../collections/fifo.ts'
import { compareKeys, keyBytesOf } from '../collections/key-order.ts'
import { OrderedMap } from '../collections/ordered-map.ts'
import type { SpaceItem, SpaceLease, SpaceRange, SpaceView } from './model.ts'

export type NewItem = Omit<SpaceItem, 'previous'>

/** A point-in-time image of a space, made of references. */
export interface SpaceImage {
  readonly compactRevision: number
  readonly leases: readonly (Omit<SpaceLease, 'keys'> & { readonly id: bigint })[]
  /** The items at `compactRevision` that are older than it, in key order. */
  readonly base: readonly NewItem[]
  /** The changes of `compactRevision` (or of revision 1) and of every later revision. */
  readonly revisions: readonly (readonly NewItem[])[]
}

interface Entry extends NewItem {
  previous: Entry | undefined
}

const NO_VALUE = new Uint8Array()

export function isInSpaceRange(range: SpaceRange, key: string): boolean {
  checkType('range', range, 'object')
  const { key: start, end } = range
  checkType('range.key', start, 'string')
  checkType('key', key, 'string')
  if (end === undefined) return key === start
  return compareKeys(start, key) <= 0 && (end === '' || compareKeys(key, end) < 0)
}

/** Returns what the limits charge for an item. */
export function bytesOf({ key, value }: Pick<SpaceItem, 'key' | 'value'>): number {
  return keyBytesOf(key) + value.length + ITEM_OVERHEAD_BYTES
}

export function deletionOf(key: string, modRevision: number): NewItem {
  return { key, value: NO_VALUE, createRevision: 0, modRevision, version: 0, lease: 0n }
}

export class Space implements SpaceView {
  readonly leases: Map<bigint, SpaceLease & { readonly keys: Set<string> }> = new Map()
  readonly #slots = new OrderedMap<{ newest: Entry }>()
  /** The changes of each revision, starting at the compaction revision. */
  #log = new Fifo<Entry[]>()
  #revision = 1
  #compactRevision = 0
  #itemBytes = 0
  #historyBytes = 0

  constructor() {
    this.#log.push([])
  }

  get revision(): number {
    return this.#revision
  }

  get compactRevision(): number {
    return this.#compactRevision
  }

  /** The size of the current items. */
  get itemBytes(): number {
    return this.#itemBytes
  }

  get bytes(): number {
    return this.#itemBytes + this.#historyBytes
  }

  get(key: string): SpaceItem | undefined {
    return standing(this.#slots.get(key)?.newest)
  }

  /** Yields a range's items in order. A change invalidates the iterator. */
  *items({ key, end }: SpaceRange, revision: number = this.#revision): Generator<SpaceItem, void> {
    if (end === undefined) {
      const item = itemAt(this.#slots.get(key)?.newest, revision)
      if (item !== undefined) yield item
      return
    }
    for (const { newest } of this.#slots.from(key)) {
      if (end !== '' && compareKeys(newest.key, end) >= 0) return
      const item = itemAt(newest, revision)
      if (item !== undefined) yield item
    }
  }

  changesOf(revision: number): readonly SpaceItem[] {
    return this.#logAt(revision)
  }

  #logAt(revision: number): Entry[] {
    return this.#log.at(revision - Math.max(1, this.#compactRevision)) ?? []
  }

  /** @param item - belongs to the newest revision, or is the first of the next */
  append(item: NewItem): void {
    const entry = this.#set(item)
    this.#historyBytes += historyBytesOf(entry)
    if (item.modRevision === this.#revision) this.#logAt(this.#revision).push(entry)
    else this.#log.push([entry])
    this.#revision = item.modRevision
  }

  #set({ key: given, value, createRevision, modRevision, version, lease }: NewItem): Entry {
    const slot = this.#slots.get(given)
    const previous = slot?.newest
    const key = previous?.key ?? given
    const entry = { key, value, createRevision, modRevision, version, lease, previous }
    if (slot === undefined) this.#slots.add(key, { newest: entry })
    else slot.newest = entry
    if (previous !== undefined && previous.version > 0) {
      this.#itemBytes -= bytesOf(previous)
      if (previous.lease !== 0n) this.leases.get(previous.lease)?.keys.delete(key)
    }
    if (version > 0) this.#itemBytes += bytesOf(entry)
    if (lease !== 0n) this.leases.get(lease)?.keys.add(key)
    return entry
  }

  /** @param revision - at most the newest */
  compact(revision: number): void {
    while (this.#compactRevision < revision) {
      if (this.#compactRevision > 0) this.#log.shift()
      this.#compactRevision++
      this.#forgetReplaced()
    }
  }

  #forgetReplaced(): void {
    for (const entry of this.#logAt(this.#compactRevision)) {
      this.#historyBytes -= historyBytesOf(entry)
      entry.previous = undefined
      const isGone = entry.version === 0 && this.#slots.get(entry.key)?.newest === entry
      if (isGone) this.#slots.delete(entry.key)
    }
  }

  /** Jumps to a later revision without changes, and discards all history before it. */
  skipTo(revision: number): void {
    this.compact(this.#revision)
    this.#log = new Fifo()
    this.#log.push([])
    this.#revision = revision
    this.#compactRevision = revision
  }

  capture(): SpaceImage {
    const compactRevision = this.#compactRevision
    const stood = [...this.items({ key: '', end: '' }, compactRevision)]
    return {
      compactRevision,
      leases: [...this.leases].map(([id, { serial, ttlSeconds }]) => ({ id, serial, ttlSeconds })),
      base: stood.filter(({ modRevision }) => modRevision < compactRevision),
      revisions: this.#log.toArray(),
    }
  }

  static restore({ compactRevision, leases, base, revisions }: SpaceImage): Space {
    const space = new Space()
    if (compactRevision > 0) space.skipTo(compactRevision)
    for (const { id, ...lease } of leases) space.leases.set(id, { ...lease, keys: new Set() })
    for (const item of base) space.#set(item)
    for (const items of revisions) for (const item of items) space.append(item)
    space.#forgetReplaced()
    return space
  }
}

function standing<Item extends SpaceItem>(item: Item | undefined): Item | undefined {
  return item !== undefined && item.version > 0 ? item : undefined
}

function itemAt(newest: Entry | undefined, revision: number): Entry | undefined {
  let entry = newest
  while (entry !== undefined && entry.modRevision > revision) entry = entry.previous
  return standing(entry)
}

/** Returns the bytes that are freed when the entry's revision is compacted. */
function historyBytesOf(entry: Entry): number {
  const replaced = standing(entry.previous)
  return (replaced ? bytesOf(replaced) : 0) + (entry.version === 0 ? bytesOf(entry) : 0)
}
