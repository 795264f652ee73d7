/**
 * The keys at each revision according to a group's log, against which clients' results are checked.
 */
import assert from 'node:assert/strict'
import type { KeyRange, KeyValue, Revision } from '@mycelium/interface'
import { isInRange } from '../src/core/collections/key-order.ts'
import type { ChangeBatch } from '../src/core/protocol/model.ts'
import type { PrimaryState } from '../src/core/state/primary-state.ts'

interface Version {
  readonly since: Revision
  readonly item: KeyValue | undefined
}

export class TrueHistory {
  readonly #versions = new Map<string, Version[]>()
  readonly #batches: ChangeBatch[] = []
  #newest: Revision
  /** The oldest readable revision: the group started with it, or the revisions jumped to it. */
  #begin: Revision

  /** @param state - the group's initial state */
  constructor(state: PrimaryState) {
    this.#newest = this.#begin = state.revision
    for (const item of state.range({ prefix: '' }, { limit: Infinity }).items) {
      this.#versions.set(item.key, [{ since: item.modRevision, item }])
    }
  }

  /** Returns whether the group created this revision or started with it. */
  has(revision: Revision): boolean {
    return revision >= this.#begin && revision <= this.#newest
  }

  get newest(): Revision {
    return this.#newest
  }

  /** Records a revision as reported by the first member that created it. */
  made(batch: ChangeBatch): void {
    assert.equal(batch.revision, this.#newest + 1n, 'a revision was left out')
    this.#newest = batch.revision
    this.#batches.push(batch)
    for (const { key, current } of batch.changes) {
      const versions = this.#versions.get(key) ?? []
      versions.push({ since: batch.revision, item: current })
      this.#versions.set(key, versions)
    }
  }

  /** Records that revisions continue from this number, with the same keys. */
  jumped(revision: Revision): void {
    assert.ok(revision >= this.#newest, `revision ${this.#newest} became ${revision}`)
    this.#newest = this.#begin = revision
    this.#batches.length = 0
  }

  valueAt(key: string, revision: Revision): KeyValue | undefined {
    return this.#versions.get(key)?.findLast(({ since }) => since <= revision)?.item
  }

  /** Returns the items of a range at a revision, in key order. Keys are ASCII here. */
  itemsAt(range: KeyRange, revision: Revision): readonly KeyValue[] {
    const keys = [...this.#versions.keys()].filter((key) => isInRange(range, key)).sort()
    return keys.flatMap((key) => this.valueAt(key, revision) ?? [])
  }

  /** Changes of a range in revisions from `from` up to the one before `next`. */
  changes(range: KeyRange, from: Revision, next: Revision): readonly ChangeBatch[] {
    const first = Number(from - this.#begin) - 1
    const all = this.#batches.slice(Math.max(0, first), Math.max(0, Number(next - this.#begin) - 1))
    return all.flatMap(({ revision, changes }) => {
      const own = changes.filter(({ key }) => isInRange(range, key))
      return own.length > 0 ? [{ revision, changes: own }] : []
    })
  }
}

/** Formats an item as one line. */
export function describeItem({ key, value, createRevision, modRevision }: KeyValue): string {
  return `${key}=${Buffer.from(value).toString('latin1')}@${createRevision}/${modRevision}`
}

export function describeBatches(batches: readonly ChangeBatch[]): string {
  return batches
    .map(({ revision, changes }) => {
      const words = changes.map(({ key, current }) =>
        current === undefined ? `${key} deleted` : describeItem(current),
      )
      return `${revision}: ${words.join(' ')}`
    })
    .join('; ')
}
