/** Ranges of IPv4 addresses, with each address as a number. */
import { formatIpv4, parseIpv4Lenient } from '@mycelium/interface/ipv4'

export type Range = readonly [first: number, last: number]

export const EVERYWHERE: Range = [0, 2 ** 32 - 1]

/** Parses CIDR notation, such as `10.42.0.0/16`. Host bits are ignored. */
export function parseRange(text: string): Range | undefined {
  const [, host = '', bits] = /^(.*)\/(\d|[12]\d|3[0-2])$/.exec(text) ?? []
  const address = parseIpv4Lenient(host)
  if (address === undefined) return undefined
  const size = 2 ** (32 - Number(bits))
  const first = address - (address % size)
  return [first, first + size - 1]
}

/** Formats a range from {@link parseRange} in CIDR notation. */
export const formatRange = ([first, last]: Range): string =>
  `${formatIpv4(first)}/${Math.clz32(last - first)}`

export const isIn = ([first, last]: Range, address: number): boolean =>
  first <= address && address <= last

export const overlap = (one: Range, other: Range): boolean =>
  one[0] <= other[1] && other[0] <= one[1]

/** Merges overlapping and adjacent ranges, and sorts the result. */
export function merge(ranges: readonly Range[]): Range[] {
  const merged: [number, number][] = []
  for (const [first, last] of ranges.toSorted((one, other) => one[0] - other[0])) {
    const before = merged.at(-1)
    if (before && first <= before[1] + 1) before[1] = Math.max(before[1], last)
    else merged.push([first, last])
  }
  return merged
}

/** Returns the parts of `range` that no hole covers. */
export function without(range: Range, holes: readonly Range[]): Range[] {
  const left: Range[] = []
  let from = range[0]
  for (const [first, last] of merge(holes.filter((hole) => overlap(hole, range)))) {
    if (from < first) left.push([from, first - 1])
    from = last + 1
  }
  return from <= range[1] ? [...left, [from, range[1]]] : left
}
