import type { KeyRange } from '@mycelium/interface'
import * as fc from 'fast-check'
import { beforeEach, describe, expect, it } from 'vitest'
import { POLLERS_MAX } from '../../../src/constants.ts'
import { isInRange } from '../../../src/core/collections/key-order.ts'
import { Pollers } from '../../../src/core/server/pollers.ts'
import { key as anyKey, range as anyRange } from '../../arbitrary.ts'

const A: KeyRange = { key: 'a' }

let pollers: Pollers

beforeEach(() => {
  pollers = new Pollers(isInRange)
})

function keysOf(due: readonly { readonly key: number }[]): readonly number[] {
  return due.map(({ key }) => key)
}

describe('a poller', () => {
  it('becomes due once, with its request, when a key in its range changes', () => {
    pollers.add(1, { range: A, from: 5n, until: 100 })
    pollers.add(2, { range: { prefix: 'b' }, from: 5n, until: 100 })
    pollers.changed(['x', 'a'], 5n)
    expect(pollers.takeDue()).toEqual([{ key: 1, range: A, from: 5n }])
    expect(pollers.takeDue()).toEqual([])
    pollers.changed(['a', 'b'], 6n)
    expect(keysOf(pollers.takeDue())).toEqual([2])
    expect(pollers.count).toBe(0)
  })

  it('does not become due for changes before its start revision', () => {
    pollers.add(1, { range: A, from: 5n, until: 100 })
    pollers.changed(['a'], 4n)
    expect(pollers.takeDue()).toEqual([])
    pollers.changed(['a'], 5n)
    expect(keysOf(pollers.takeDue())).toEqual([1])
  })

  it('becomes due when everything may have changed', () => {
    pollers.add(1, { range: A, from: 5n, until: 100 })
    pollers.add(2, { range: { prefix: 'b' }, from: 99n, until: 100 })
    pollers.changedAll(7n)
    expect(pollers.takeDue().map(({ from }) => from)).toEqual([7n, 99n])
  })

  it('times out at its deadline, and no earlier', () => {
    pollers.add(1, { range: A, from: 1n, until: 100 })
    pollers.add(2, { range: A, from: 1n, until: 101 })
    expect(pollers.takeLate(99)).toEqual([])
    expect(pollers.takeLate(100)).toEqual([{ key: 1, range: A, from: 1n }])
    expect(keysOf(pollers.takeLate(500))).toEqual([2])
  })

  it('is answered once if it becomes due and times out at the same time', () => {
    pollers.add(1, { range: A, from: 1n, until: 100 })
    pollers.changed(['a'], 1n)
    expect(keysOf(pollers.takeLate(100))).toEqual([1])
    expect(pollers.takeDue()).toEqual([])
  })

  it('is dropped when it is removed, even if it was due', () => {
    pollers.add(1, { range: A, from: 1n, until: 100 })
    pollers.add(2, { range: A, from: 1n, until: 100 })
    pollers.changed(['a'], 1n)
    pollers.remove(1)
    pollers.remove(1)
    pollers.remove(3)
    expect(pollers.count).toBe(1)
    expect(keysOf(pollers.takeDue())).toEqual([2])
    expect(pollers.takeLate(100)).toEqual([])
  })

  it('is refused beyond the poller limit', () => {
    for (let key = 0; key < POLLERS_MAX; key++) {
      expect(pollers.add(key, { range: A, from: 1n, until: 100 })).toBe(true)
    }
    expect(pollers.add(POLLERS_MAX, { range: A, from: 1n, until: 100 })).toBe(false)
    expect(pollers.count).toBe(POLLERS_MAX)
    pollers.remove(0)
    expect(pollers.add(POLLERS_MAX, { range: A, from: 1n, until: 100 })).toBe(true)
  })

  it('becomes due as if checked individually, for any ranges and removals', async () => {
    const poller = fc.record({ range: anyRange, from: fc.bigInt(1n, 4n), goes: fc.boolean() })
    await fc.assert(
      fc.property(
        fc.array(poller, { maxLength: 8 }),
        fc.uniqueArray(anyKey, { maxLength: 3 }),
        fc.bigInt(1n, 4n),
        (all, keys, revision) => {
          const some = new Pollers(isInRange)
          all.forEach(({ range, from }, index) => some.add(index, { range, from, until: 100 }))
          all.forEach(({ goes }, index) => goes && some.remove(index))
          some.changed(keys, revision)
          const expected = all.flatMap(({ range, from, goes }, index) =>
            !goes && revision >= from && keys.some((key) => isInRange(range, key)) ? [index] : [],
          )
          expect(keysOf(some.takeDue()).toSorted((one, other) => one - other)).toEqual(expected)
        },
      ),
    )
  })
})

describe('pollers of the same range', () => {
  const asks: (readonly [KeyRange, string])[] = []

  beforeEach(() => {
    asks.length = 0
    pollers = new Pollers((range, key) => {
      asks.push([range, key])
      return isInRange(range, key)
    })
  })

  it('share one range check per change', () => {
    for (let key = 0; key < 100; key++) pollers.add(key, { range: A, from: 1n, until: 100 })
    pollers.changed(['a'], 1n)
    expect(asks).toHaveLength(1)
    expect(pollers.takeDue()).toHaveLength(100)
  })

  it('are no longer checked once all of them are removed', () => {
    pollers.add(1, { range: A, from: 1n, until: 100 })
    pollers.add(2, { range: A, from: 1n, until: 100 })
    pollers.remove(1)
    pollers.changed(['b'], 1n)
    expect(asks).toHaveLength(1)
    pollers.remove(2)
    pollers.changed(['b'], 2n)
    expect(asks).toHaveLength(1)
  })

  it('are not confused with pollers of a similar range', () => {
    const alike: KeyRange[] = [
      { key: 'ab' },
      { prefix: 'ab' },
      { start: 'a', end: 'b' },
      { start: '', end: 'ab' },
      { start: 'ab', end: '' },
    ]
    alike.forEach((range, index) => pollers.add(index, { range, from: 1n, until: 100 }))
    pollers.changed(['zz'], 1n)
    expect(asks.map(([range]) => range)).toEqual(alike)
  })
})
