/** The order of keys: by UTF-8 bytes, which is the same as by code points. */
import type { KeyRange } from '@mycelium/interface'
import { utf8Length } from '@mycelium/raft/core'

const SURROGATES_FIRST = 0xd800
const SURROGATES_LAST = 0xdfff

/**
 * Compares two well-formed keys; a negative result means that `a` comes first. Strings compare by
 * UTF-16 units, which puts surrogates (code points from U+10000) before U+E000 to U+FFFF. So the
 * first differing units are compared with surrogates moved above all others.
 */
export function compareKeys(a: string, b: string): number {
  const length = Math.min(a.length, b.length)
  for (let at = 0; at < length; at++) {
    const [unitA, unitB] = [a.charCodeAt(at), b.charCodeAt(at)]
    if (unitA !== unitB) return rank(unitA) - rank(unitB)
  }
  return a.length - b.length
}

function rank(unit: number): number {
  if (unit < SURROGATES_FIRST) return unit
  return unit > SURROGATES_LAST ? unit - 0x800 : unit + 0x2000
}

export function isInRange(range: KeyRange, key: string): boolean {
  if ('key' in range) return key === range.key
  if ('prefix' in range) return key.startsWith(range.prefix)
  return compareKeys(range.start, key) <= 0 && compareKeys(key, range.end) < 0
}

/** Returns the lower bound of a range. The range's keys follow it contiguously. */
export function startOf(range: KeyRange): string {
  if ('key' in range) return range.key
  return 'prefix' in range ? range.prefix : range.start
}

/** Returns the UTF-8 size of a key that is known to be well-formed. */
export function keyBytesOf(key: string): number {
  return utf8Length(key) ?? 0
}
