import { describe, expect, it } from 'vitest'
import { CHANGE_OVERHEAD_BYTES } from '../../../src/constants.ts'
import {
  HISTORY_BYTES_MAX,
  HISTORY_REVISIONS_MAX,
} from '../../../src/core/state/key-value-history.ts'
import { ALL, bytes, Kit, put, remove, transact } from './state-kit.ts'

describe('history', () => {
  it('keeps a version as long as it is visible at a readable revision', () => {
    const kit = new Kit({ history: { revisionsMax: 4, bytesMax: 1e6 } })
    const counts: number[] = []
    for (let at = 0; at < 6; at++) {
      kit.do(transact(put('a', bytes(1, at))))
      counts.push(kit.state.stats().versions)
    }
    kit.do(transact(remove(ALL)))
    counts.push(kit.state.stats().versions)
    for (let at = 0; at < 4; at++) {
      kit.do(transact(put('b')))
      counts.push(kit.state.stats().versions)
    }
    // The tombstone of `a` at revision 7 is dropped once no earlier revision can be read.
    expect(counts).toEqual([1, 2, 3, 4, 4, 4, 4, 4, 4, 3, 4])
    expect(kit.state.compactRevision).toBe(8n)
  })

  it('compacts away the deletion of a key that was created again', () => {
    const kit = new Kit({ history: { revisionsMax: 2, bytesMax: 1e6 } })
    kit.do(transact(put('a')))
    kit.do(transact(remove(ALL)))
    kit.do(transact(put('a')))
    expect([kit.state.compactRevision, kit.state.stats().versions]).toEqual([2n, 1])
  })

  it('holds revisions up to its limit, and then drops the oldest', () => {
    const kit = new Kit()
    for (let at = 1; at <= HISTORY_REVISIONS_MAX; at++) kit.do(transact(put(`${at % 7}`)))
    expect(kit.state.compactRevision).toBe(0n)
    kit.do(transact(put('more')))
    expect(kit.state.compactRevision).toBe(2n)
    kit.do(transact(put('more')))
    expect(kit.state.compactRevision).toBe(3n)
    expect(() => kit.state.range(ALL, { revision: 2n, limit: 9 })).toThrow(/^revision must be in 3/)
    expect(() => kit.state.changesFrom(ALL, 2n)).toThrow(RangeError)
    expect(kit.state.range(ALL, { revision: 3n, limit: 9 }).items).toHaveLength(3)
    expect(kit.state.changesFrom({ key: 'more' }, 3n).batches).toHaveLength(2)
  })

  it('holds bytes up to its limit', () => {
    const kit = new Kit()
    const value = bytes(2 ** 20)
    const each = value.length + 1 + CHANGE_OVERHEAD_BYTES
    const count = Math.floor(HISTORY_BYTES_MAX / each)
    for (let at = 0; at < count; at++) kit.do(transact(put('a', value)))
    expect(kit.state.compactRevision).toBe(0n)
    kit.do(transact(put('a', value)))
    expect(kit.state.compactRevision).toBe(2n)
    expect(kit.state.stats().historyBytes).toBe(count * each)
  })

  it('splits changes across as many responses as needed', () => {
    const kit = new Kit()
    for (let at = 0; at < 5; at++) kit.do(transact(put('a', bytes(400_000, at))))
    const found: bigint[][] = []
    let from = 2n
    while (from <= kit.state.revision) {
      const { batches, next } = kit.state.changesFrom(ALL, from)
      found.push(batches.map(({ revision }) => revision))
      from = next
    }
    expect(found).toEqual([
      [2n, 3n],
      [4n, 5n],
    ])
    expect(kit.state.changesFrom(ALL, 9n)).toEqual({ batches: [], next: 9n })
  })

  it('limits a page to 1 MiB, but returns at least one item, or all if requested', () => {
    const kit = new Kit()
    for (const key of ['a', 'b', 'c']) kit.do(transact(put(key, bytes(2 ** 20))))
    const page = kit.state.range(ALL, { limit: 10 })
    expect([page.items.map(({ key }) => key), page.more]).toEqual([['a'], true])
    expect(kit.state.range(ALL, { limit: Infinity })).toMatchObject({ more: false })
    expect(kit.keys).toEqual(['a', 'b', 'c'])
  })

  it('keeps current values when all history is compacted', () => {
    const kit = new Kit()
    kit.do(transact(put('a', bytes(1, 1)), put('b')))
    kit.do(transact(put('a', bytes(1, 2)), remove({ key: 'b' })))
    expect(kit.apply({ type: 'compact', revision: 2n ** 64n - 1n })).toEqual({ type: 'done' })
    expect([kit.state.revision, kit.state.compactRevision]).toEqual([2n, 2n])
    expect(kit.keys).toEqual(['a'])
    expect(kit.state.get('a')).toEqual({
      key: 'a',
      value: bytes(1, 2),
      createRevision: 1n,
      modRevision: 2n,
    })
    kit.apply({ type: 'compact', revision: 1n })
    expect(kit.state.compactRevision).toBe(2n)
    expect(kit.state.stats().versions).toBe(1)
  })
})
