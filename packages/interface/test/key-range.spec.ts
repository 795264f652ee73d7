import { expect, it } from 'vitest'
import { KEY_BYTES_MAX, keyRangeAfter, type KeyRange, RANGE_BOUND_BYTES_MAX } from '../src/index.ts'

/** Boundary code points, whose predecessor differs in more than the last byte or surrogate. */
const POINTS = [0, 0x61, 0x7f, 0x80, 0x7ff, 0x800, 0xd7ff, 0xe000, 0xffff, 0x10000, 0x10ffff]
const characters = POINTS.map((point) => String.fromCodePoint(point))
const pairs = characters.flatMap((one) => characters.map((other) => one + other))
const keys = [...characters, ...pairs, ...characters.map((one) => `\u{10ffff}${one}z`)]

function isBefore(a: string, b: string): boolean {
  return Buffer.compare(Buffer.from(a), Buffer.from(b)) < 0
}

function isInside(range: KeyRange, key: string): boolean {
  if ('key' in range) return key === range.key
  if ('prefix' in range) return Buffer.from(key).indexOf(range.prefix) === 0
  return !isBefore(key, range.start) && isBefore(key, range.end)
}

it('keyRangeAfter returns the part of a range after the key', () => {
  const ranges: KeyRange[] = ['', ...characters, ...pairs].map((prefix) => ({ prefix }))
  ranges.push({ start: '', end: '\uffff' }, { start: '\uffff', end: '\u{10000}' }, { key: 'a' })
  for (const range of ranges) {
    const inside = keys.filter((key) => isInside(range, key))
    for (const last of inside) {
      const rest = keyRangeAfter(range, last)
      const expected = inside.filter((key) => isBefore(last, key))
      expect(keys.filter((key) => isInside(rest, key))).toEqual(expected)
    }
  }
})

it('keyRangeAfter returns well-formed bounds within the length limit', () => {
  for (const character of characters) {
    const bytes = Buffer.byteLength(character)
    const prefix = 'a'.repeat(KEY_BYTES_MAX % bytes) + character.repeat(KEY_BYTES_MAX / bytes)
    for (const range of [{ prefix }, { prefix: character }, { prefix: '' }]) {
      const rest = keyRangeAfter(range, prefix)
      if (!('end' in rest)) throw new Error('no bounds')
      for (const bound of [rest.start, rest.end]) {
        expect(bound.isWellFormed()).toBe(true)
        expect(Buffer.byteLength(bound)).toBeLessThanOrEqual(RANGE_BOUND_BYTES_MAX)
      }
    }
  }
})

it('keyRangeAfter on all keys includes the greatest possible key', () => {
  const last = '\u{10ffff}'.repeat(KEY_BYTES_MAX / 4)
  expect(isInside(keyRangeAfter({ prefix: '' }, 'a'), last)).toBe(true)
  expect(isInside(keyRangeAfter({ prefix: '\u{10ffff}' }, '\u{10ffff}'), last)).toBe(true)
  expect(isInside(keyRangeAfter({ prefix: '' }, last), last)).toBe(false)
})
