import { advise, type Advised, advisedOf } from '@mycelium/interface/errors'
import {
  type Document,
  visit as visitNodes,
  isAlias,
  isMap,
  isNode,
  isScalar,
  isSeq,
  type Pair,
} from 'yaml'
import { indentContinuations } from '../core/read/continuation-lines.ts'
import { EXPANDED_LENGTH_MAX } from '../core/read/expansion.ts'
import type { KeyPath, OutlineEntry, TextRange } from '../core/model/outline.ts'
import { ProjectRefusedError } from '../errors.ts'
import { parseInSlices } from './parse-yaml.ts'

/**
 * Limits alias expansion, which can turn a few bytes into gigabytes. 70 services take about 5,000.
 */
const STEPS_MAX = 100_000
const DEPTH_MAX = 64
/** Line breaks that Compose's parser accepts and ours does not, so they could hide keys from us. */
const OTHER_LINE_END = /\r(?!\n)|[\u0085\u2028\u2029]/
const MERGE_TAG = 'tag:yaml.org,2002:merge'
const TOO_MANY_ENTRIES = advise(
  `a file has at most about ${STEPS_MAX} keys and values, on ${DEPTH_MAX} levels`,
  'move settings to an env_file',
)
const TOO_LARGE = advise('with its aliases it is too large', 'split the project')

/** Returns a text that means the same to Compose, and that our parser accepts if it can. */
export async function inStandardYaml(
  text: string,
  signal: AbortSignal | undefined,
): Promise<string> {
  const indented = indentContinuations(text)
  if (indented === text) return text
  const { documents } = await parseInSlices(text, signal)
  return documents.every(({ errors }) => errors.length === 0) ? text : indented
}

/**
 * Flattens YAML into entries with line numbers.
 * @throws {ProjectRefusedError} if it is invalid or too large
 */
export async function outlineYaml(
  text: string,
  file: string,
  signal?: AbortSignal,
): Promise<OutlineEntry[]> {
  const { documents, lineCounter } = await parseInSlices(text, signal)
  const entries: OutlineEntry[] = []
  const refuse = (offset: number, said: Advised | string): never => {
    const { line } = lineCounter.linePos(offset)
    throw new ProjectRefusedError([{ file, line, severity: 'refusal', ...advisedOf(said) }])
  }
  let targets = new Map<unknown, unknown>()
  let [steps, length] = [0, 0]
  const resolve = (node: unknown, depth: number): unknown => {
    const [start] = rangeOf(node)
    if (++steps > STEPS_MAX || depth > DEPTH_MAX)
      refuse(start, targets.size > 0 ? TOO_LARGE : TOO_MANY_ENTRIES)
    if (!isAlias(node)) return node
    return (
      targets.get(node) ?? refuse(start, advise('this * names no anchor', 'put a text in quotes'))
    )
  }
  /** Own keys win over merged ones, and earlier merges over later ones. */
  const pairsOf = (given: unknown, depth: number): [string, Pair][] => {
    const node = resolve(given, depth)
    if (isSeq(node)) return node.items.toReversed().flatMap((one) => pairsOf(one, depth + 1))
    const pairs = (isMap(node) ? node.items : []).map((pair): [string, Pair] => [
      textOf(resolve(pair.key, depth)) ?? '',
      pair,
    ])
    const odd = pairs.find(([name, { key }]) => name === '<<' && !isBare(key))
    if (odd) refuse(rangeOf(odd[1].key)[0], 'write << without quotes or tags')
    const merged = pairs.flatMap(([key, { value }]) =>
      key === '<<' ? pairsOf(value, depth + 1) : [],
    )
    const own = pairs.filter(([key, { value }]) => key !== '<<' && !isReset(value))
    return [...new Map([...pairs.filter(([key]) => key !== '<<'), ...merged, ...own])]
  }
  const visit = (given: unknown, path: KeyPath, key?: unknown): void => {
    const node = resolve(given, path.length)
    const value = textOf(node)
    length += value?.length ?? 0
    if (length > EXPANDED_LENGTH_MAX) refuse(rangeOf(given)[0], TOO_LARGE)
    entries.push({
      file,
      line: lineCounter.linePos(rangeOf(key ?? given)[0]).line,
      path,
      ...(key !== undefined && { keyRange: rangeOf(key) }),
      ...(value !== undefined && { value, valueRange: rangeOf(given) }),
    })
    if (isSeq(node)) node.items.forEach((item, at) => visit(item, [...path, `${at}`]))
    if (!isMap(node)) return
    for (const [name, pair] of pairsOf(node, path.length)) {
      visit(pair.value, [...path, name], pair.key)
    }
  }
  for (const document of documents) {
    // Compose accepts a comment directly after a quote.
    const error = document.errors.find(({ message }) => !message.startsWith('Comments must'))
    // Drop what follows a colon in the message, because it quotes the file.
    if (error)
      refuse(error.pos[0], `this is not valid YAML: ${error.message.replace(/\b: .*/s, '')}`)
    targets = findTargets(document, refuse)
    visit(document.contents, [])
  }
  const hidden = text.search(OTHER_LINE_END)
  if (hidden >= 0)
    refuse(hidden, advise('this line has an invisible line break', 'type the line again'))
  return entries
}

/** Returns the node that each alias names, and checks the keys of each mapping, in one pass. */
function findTargets(
  document: Document,
  refuse: (offset: number, message: string) => never,
): Map<unknown, unknown> {
  const anchors = new Map<string, unknown>()
  const targets = new Map<unknown, unknown>()
  visitNodes(document, {
    Node(_, node) {
      if (isAlias(node)) targets.set(node, anchors.get(node.source))
      else if (node.anchor) anchors.set(node.anchor, node)
      const keys = new Set<unknown>()
      for (const { key } of isMap(node) ? node.items : []) {
        const name = isScalar(key) ? key.value : key
        if (keys.has(name))
          refuse(rangeOf(key)[0], 'this is not valid YAML: Map keys must be unique')
        keys.add(name)
      }
    },
  })
  return targets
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
