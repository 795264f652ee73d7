import { expect, test } from 'vitest'
import { DiskMap } from '../../../src/core/disk-history/disk-map.ts'

const PART = 4_096

test('a map contains every part that a range overlaps, including the short last one', () => {
  const map = new DiskMap(10 * PART + 1, PART)
  map.add(PART - 1, 2)
  map.add(10 * PART, 1)
  map.add(3 * PART, 0)
  expect([...map]).toEqual([0, 1, 10])
  expect(map.count).toBe(3)
  expect([map.covers(0, 2 * PART), map.covers(0, 2 * PART + 1)]).toEqual([true, false])
  expect([...DiskMap.full(10 * PART + 1, PART)]).toHaveLength(11)
})

test('parts can be drained while others are added', () => {
  const map = new DiskMap(20 * PART, PART)
  for (const part of [2, 9, 17]) map.add(part * PART, PART)
  const seen: number[] = []
  for (const part of map.drain()) {
    seen.push(part)
    if (part === 9) for (const late of [3, 12]) map.add(late * PART, PART)
  }
  expect(seen).toEqual([2, 9, 12, 17])
  expect([...map]).toEqual([3])
})

test('keep intersects two maps, and addAll unites them', () => {
  const [one, other] = [new DiskMap(20 * PART, PART), new DiskMap(20 * PART, PART)]
  one.add(0, 3 * PART)
  other.add(2 * PART, 10 * PART)
  one.keep(other)
  expect([...one]).toEqual([2])
  one.addAll(other)
  expect([...one]).toEqual([...other])
})

test('decoding rejects the map of a disk of a different size', () => {
  const map = DiskMap.full(11 * PART, PART)
  expect([...DiskMap.decode(map.bytes, 11 * PART, PART, SyntaxError)]).toEqual([...map])
  for (const parts of [3, 10, 17]) {
    expect(() => DiskMap.decode(map.bytes, parts * PART, PART, SyntaxError)).toThrow(SyntaxError)
  }
})
