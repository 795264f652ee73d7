import { KEY_BYTES_MAX } from './constants.ts'
import type { KeyRange } from './key-value-state.ts'

const LAST_CODE_POINT = 0x10ffff
const LAST_CODE_POINT_BYTES = 4

/** A bound that sorts after every key: the last possible key plus one byte. */
const AFTER_ALL_KEYS: string =
  String.fromCodePoint(LAST_CODE_POINT).repeat(KEY_BYTES_MAX / LAST_CODE_POINT_BYTES) + '\0'

/**
 * Returns the part of `range` after `key`, to fetch the next page. Its bounds are within the
 * contract's limits if `key` and the prefix are.
 */
export function keyRangeAfter(range: KeyRange, key: string): KeyRange {
  const start = `${key}\0`
  if ('key' in range) return { start, end: `${range.key}\0` }
  return { start, end: 'prefix' in range ? prefixEnd(range.prefix) : range.end }
}

/** Returns the first string after all that start with `prefix`, in UTF-8 byte order. */
function prefixEnd(prefix: string): string {
  const characters = [...prefix]
  for (;;) {
    const last = characters.pop()?.codePointAt(0)
    if (last === undefined) return AFTER_ALL_KEYS
    // The highest code point cannot be incremented, so carry over to the previous character.
    if (last === LAST_CODE_POINT) continue
    return characters.join('') + String.fromCodePoint(last === 0xd7ff ? 0xe000 : last + 1)
  }
}
