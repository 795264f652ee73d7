import {
  type Document,
  isAlias,
  isMap,
  isNode,
  isScalar,
  isSeq,
  LineCounter,
  type Pair,
  parseAllDocuments,
} from 'yaml'
import type { KeyPath, OutlineEntry, TextRange } from '../core/read/outline.ts'
import { ProjectRefusedError } from '../errors.ts'

/**
 * Limits alias expansion, which can turn a few bytes into gigabytes. 70 services take about 5,000.
 */
const STEPS_MAX = 100_000
const DEPTH_MAX = 64
/** Line breaks that Compose's parser accepts and ours does not, so they could hide keys from us. */
const OTHER_LINE_END = /\r(?!\n)|[\u0085\u2028\u2029]/
const MERGE_TAG = 'tag:yaml.org,2002:merge'

/**
 * Flattens YAML into entries with line numbers.
 * @throws {ProjectRefusedError} if it is invalid or too large
 */
export function outlineYaml(text: string, file: string): OutlineEntry[] {
  const lineCounter = new LineCounter()
  const entries: OutlineEntry[] = []
  const refuse = (offset: number, message: string): never => {
    const { line } = lineCounter.linePos(offset)
    throw new ProjectRefusedError([{ file, line, severity: 'refusal', message }])
  }
  const targets = new Map<unknown, unknown>()
  let steps = 0
  const resolve = (node: unknown, document: Document, depth: number): unknown => {
    const [start] = rangeOf(node)
    if (++steps > STEPS_MAX || depth > DEPTH_MAX) refuse(start, 'with its aliases it is too large')
    if (!isAlias(node)) return node
    if (!targets.has(node)) targets.set(node, node.resolve(document))
    return targets.get(node) ?? refuse(start, 'this * names no anchor. To do: put a text in quotes')
  }
  /** Own keys win over merged ones, and earlier merges over later ones. */
  const pairsOf = (given: unknown, document: Document, depth: number): [string, Pair][] => {
    const node = resolve(given, document, depth)
    if (isSeq(node))
      return node.items.toReversed().flatMap((one) => pairsOf(one, document, depth + 1))
    const pairs = (isMap(node) ? node.items : []).map((pair): [string, Pair] => [
      textOf(resolve(pair.key, document, depth)) ?? '',
      pair,
    ])
    const odd = pairs.find(([name, { key }]) => name === '<<' && !isBare(key))
    if (odd) refuse(rangeOf(odd[1].key)[0], 'write << without quotes or tags')
    const merged = pairs.flatMap(([key, { value }]) =>
      key === '<<' ? pairsOf(value, document, depth + 1) : [],
    )
    const own = pairs.filter(([key, { value }]) => key !== '<<' && !isReset(value))
    return [...new Map([...pairs.filter(([key]) => key !== '<<'), ...merged, ...own])]
  }
  const visit = (given: unknown, document: Document, path: KeyPath, key?: unknown): void => {
    const node = resolve(given, document, path.length)
    const value = textOf(node)
    entries.push({
      file,
      line: lineCounter.linePos(rangeOf(key ?? given)[0]).line,
      path,
      ...(key !== undefined && { keyRange: rangeOf(key) }),
      ...(value !== undefined && { value, valueRange: rangeOf(given) }),
    })
    if (isSeq(node)) node.items.forEach((item, at) => visit(item, document, [...path, `${at}`]))
    if (!isMap(node)) return
    for (const [name, pair] of pairsOf(node, document, path.length)) {
      visit(pair.value, document, [...path, name], pair.key)
    }
  }
  for (const document of parseAllDocuments(text, { lineCounter, prettyErrors: false })) {
    // Compose accepts a comment directly after a quote.
    const error = document.errors.find(({ message }) => !message.startsWith('Comments must'))
    // Drop what follows a colon in the message, because it quotes the file.
    if (error)
      refuse(error.pos[0], `this is not valid YAML: ${error.message.replace(/\b: .*/s, '')}`)
    visit(document.contents, document, [])
  }
  const hidden = text.search(OTHER_LINE_END)
  if (hidden >= 0)
    refuse(hidden, 'this line has an invisible line break. To do: type the line again')
  return entries
}

const isBare = (key: unknown): boolean =>
  isScalar(key) && key.type === 'PLAIN' && (key.tag ?? MERGE_TAG) === MERGE_TAG

/** Compose drops such a key before it merges. */
const isReset = (value: unknown): boolean => isNode(value) && value.tag === '!reset'

function textOf(node: unknown): string | undefined {
  if (!isScalar(node) || node.value === null) return undefined
  return node.value instanceof Uint8Array ? new TextDecoder().decode(node.value) : node.source
}

function rangeOf(node: unknown): TextRange {
  const [start = 0, end = 0] = (isNode(node) && node.range) || []
  return [start, end]
}
