/**
 * Compose compares each key of a mapping with all others, which takes 7 s for 41,000 keys. A large
 * mapping is therefore handed to it as a merge of small ones: `<<: [{a: 1}, {b: 2}]`.
 */
import { isMap, isScalar, visit, type YAMLMap } from 'yaml'
import type { Outline } from '../core/model/outline.ts'
import { parseInSlices } from './parse-yaml.ts'

const KEYS_PER_PART = 1_000

type Insertion = readonly [offset: number, text: string]

/** Returns a text that means the same to Compose. Its keys must be known to be unique. */
export async function withSplitMappings(
  text: string,
  { outline, signal }: { readonly outline: Outline; readonly signal: AbortSignal | undefined },
  keysPerPart: number = KEYS_PER_PART,
): Promise<string> {
  if (!hasLargeMapping(outline, keysPerPart)) return text
  const large: YAMLMap[] = []
  let hasTags = false as boolean
  for (const document of (await parseInSlices(text, signal)).documents) {
    visit(document, {
      Node(_, node) {
        hasTags ||= node.tag !== undefined
        // Only the outer of two large mappings is split, since that moves the inner one's lines.
        const isInner = (node.range?.[0] ?? 0) < (large.at(-1)?.range?.[1] ?? 0)
        if (isMap(node) && node.items.length > keysPerPart && !isInner) large.push(node)
      },
    })
  }
  // Compose applies `!reset` and `!override` by their path, which a merge would change.
  if (hasTags) return text
  const insertions = large.flatMap((mapping) => insertionsFor(mapping, text, keysPerPart))
  let [split, at] = ['', 0]
  for (const [offset, inserted] of insertions.sort(([one], [other]) => one - other)) {
    split += text.slice(at, offset) + inserted
    at = offset
  }
  return split + text.slice(at)
}

function hasLargeMapping(outline: Outline, keysPerPart: number): boolean {
  /** The number of keys so far in each open mapping, by its depth. */
  const counts: number[] = []
  return outline.some(({ path: { length: depth }, keyRange }) => {
    counts[depth + 1] = 0
    counts[depth] = (counts[depth] ?? 0) + (keyRange ? 1 : 0)
    return counts[depth] > keysPerPart
  })
}

/** Returns none for a mapping that already has a merge, or a key that is not a simple text. */
function insertionsFor(
  { items, flow, range }: YAMLMap,
  text: string,
  keysPerPart: number,
): Insertion[] {
  const before = flow ? /[{,]\s*$/ : /\n *$/
  const starts = items.flatMap(({ key }) => {
    if (!isScalar(key) || typeof key.value !== 'string' || key.value === '<<') return []
    const [start = 0] = key.range ?? []
    return before.test(text.slice(Math.max(0, start - 80), start)) ? start : []
  })
  if (starts.length < items.length) return []
  const [first = 0, ...others] = starts.filter((_, index) => index % keysPerPart === 0)
  const [, end = 0] = range ?? []
  if (flow)
    return [[first, '<<: [{'], ...others.map((at) => [at, '}, {'] as const), [end - 1, '}]']]
  const column = first - text.lastIndexOf('\n', first) - 1
  const dashed = new Set(others)
  const lines = [
    ...text
      .slice(first, end)
      .trimEnd()
      .matchAll(/\n(?=.)/g),
  ].map(({ index }): Insertion => {
    const start = first + index + 1
    return dashed.has(start + column) ? [start + column, '- '] : [start, '  ']
  })
  return [[first, `<<:\n${' '.repeat(column)}- `], ...lines]
}
