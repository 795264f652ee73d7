import * as fc from 'fast-check'
import { expect, it } from 'vitest'
import { compareKeys } from '../../../src/core/collections/key-order.ts'
import { OrderedMap } from '../../../src/core/collections/ordered-map.ts'
import { key, keyText } from '../../arbitrary.ts'

const bytesOrder = (a: string, b: string): number => Buffer.compare(Buffer.from(a), Buffer.from(b))

/** A map and a sorted array that get the same changes. */
class Pair {
  readonly map = new OrderedMap<string>()
  #sorted: string[] = []

  add(one: string): void {
    if (this.map.has(one)) return
    this.map.add(one, `value of ${one}`)
    this.#sorted = [...this.#sorted, one].sort(bytesOrder)
  }

  delete(one: string): void {
    expect(this.map.delete(one)).toBe(this.#sorted.includes(one))
    this.#sorted = this.#sorted.filter((other) => other !== one)
  }

  check(start: string): void {
    const values = (keys: readonly string[]): string[] => keys.map((one) => `value of ${one}`)
    const from = this.#sorted.filter((one) => bytesOrder(one, start) >= 0)
    expect([...this.map.from(start)]).toEqual(values(from))
    expect([...this.map.values()]).toEqual(values(this.#sorted))
    expect(this.map.size).toBe(this.#sorted.length)
  }
}

it('behaves like a sorted array under any insertions and deletions', async () => {
  const step = fc.record({ key, isDelete: fc.boolean() })
  await fc.assert(
    fc.property(fc.array(step, { maxLength: 60 }), keyText, (steps, start) => {
      const pair = new Pair()
      for (const { key: one, isDelete } of steps) {
        if (isDelete) pair.delete(one)
        else pair.add(one)
      }
      pair.check(start)
      const found = steps.map(({ key: one }) => pair.map.get(one))
      const expected = steps.map(({ key: one }) =>
        pair.map.has(one) ? `value of ${one}` : undefined,
      )
      expect(found).toEqual(expected)
    }),
    { numRuns: 150 },
  )
})

/** This is enough keys for several chunks, which split and merge. */
const COUNT = 2_000
const number = fc.nat(COUNT - 1)
const name = (at: number): string => `key ${String(at).padStart(6, '0')}`

it('stays sorted while thousands of keys are inserted and deleted in any order', async () => {
  const orders = fc.constantFrom('up', 'down', 'mixed')
  await fc.assert(
    fc.property(orders, orders, fc.integer({ min: 1, max: 97 }), number, (come, go, prime, at) => {
      const order = (way: string): number[] => {
        const numbers = Array.from({ length: COUNT }, (_, index) => index)
        // The step is coprime to the count, so each number occurs once.
        if (way === 'mixed') return numbers.map((index) => (index * (2 * prime * 3 + 1)) % COUNT)
        return way === 'up' ? numbers : numbers.reverse()
      }
      const map = new OrderedMap<number>()
      const there = new Set<number>()
      const check = (): void => {
        const sorted = [...there].sort((a, b) => a - b)
        expect([...map.values()]).toEqual(sorted)
        expect([...map.from(name(at))]).toEqual(sorted.filter((one) => one >= at))
        expect(map.size).toBe(sorted.length)
      }
      for (const one of order(come)) {
        if (there.has(one)) continue
        map.add(name(one), one)
        there.add(one)
      }
      check()
      for (const [index, one] of order(go).entries()) {
        if (map.delete(name(one)) !== there.delete(one)) throw new Error(`${one} is not there`)
        if (index % 501 === 0) check()
      }
      check()
    }),
    { numRuns: 6 },
  )
})

it('refuses a duplicate key', () => {
  const map = new OrderedMap<number>()
  map.add('a', 1)
  expect(() => map.add('a', 2)).toThrow(/^key must be new, got a/)
  expect(map.get('a')).toBe(1)
  expect(map.delete('b')).toBe(false)
  expect(compareKeys('a', 'b')).toBeLessThan(0)
})
