/** A location in a project's files. Compose's own output has no line numbers. */
import { type Advised, advisedOf } from '@mycelium/interface/errors'

export interface Spot {
  /** The path relative to the project directory. */
  readonly file: string
  /** The line number, counted from 1. */
  readonly line?: number
}

/** A warning or error about something that will not run as written. It contains no secrets. */
export interface Remark extends Spot {
  /** A `refusal` means that the project cannot run. */
  readonly severity: 'refusal' | 'warning'
  readonly message: string
  /** The remedy that the message shows. */
  readonly remedy?: string | undefined
}

export type KeyPath = readonly string[]
export type TextRange = readonly [start: number, end: number]

/** A YAML key or item, with aliases and merges expanded, or a line of an env file. */
export interface OutlineEntry extends Spot {
  readonly path: KeyPath
  /** The value, if the entry is a scalar. */
  readonly value?: string
  readonly valueRange?: TextRange
  readonly keyRange?: TextRange
}

/** The entries of a project's files, in file order. */
export type Outline = readonly OutlineEntry[]

/** Reports findings for one location. */
export interface Remarks {
  refuse(message: string | Advised): void
  warn(message: string | Advised): void
}

/**
 * Returns the reporter for a key path.
 * @param hint - part of the value, to pick a list item
 */
export type RemarksAt = (path: KeyPath, hint?: string) => Remarks

export function remarksOn({ file, line }: Spot, findings: Remark[]): Remarks {
  const add = (severity: Remark['severity']) => (said: string | Advised) => {
    findings.push({ file, ...(line !== undefined && { line }), severity, ...advisedOf(said) })
  }
  return { refuse: add('refusal'), warn: add('warning') }
}

/** Formats a finding as `file:line: message`, with control characters replaced. */
export function findingLine({ file, line, message }: Remark): string {
  const spot = file === '' ? '' : `${file}${line === undefined ? '' : `:${line}`}: `
  return `${spot}${message}`.replaceAll(/\p{Cc}/gu, '?')
}

/** Finds the entry that defines a path of the model, or else its nearest ancestor. */
export type Locate = (path: KeyPath, hint?: string) => OutlineEntry | undefined

interface Subtree {
  /** The entries at and below a path, in file order. */
  readonly entries: OutlineEntry[]
  readonly children: Map<string, Subtree>
  /** The last entry for each part of a value, such as a port. It is built on first use. */
  byPart?: Map<string, OutlineEntry>
  last?: OutlineEntry
}

/** Indexes an outline, so that a search does not take longer in a larger project. */
export function locatorOf(outline: Outline): Locate {
  const root: Subtree = { entries: [], children: new Map() }
  for (const entry of outline) {
    let tree = root
    for (const key of entry.path) {
      const child: Subtree = tree.children.get(key) ?? { entries: [], children: new Map() }
      tree.children.set(key, child)
      child.entries.push(entry)
      tree = child
    }
    tree.last = entry
  }
  const subtreeAt = (path: KeyPath): Subtree | undefined =>
    path.reduce<Subtree | undefined>((tree, key) => tree?.children.get(key), root)
  const locate: Locate = (path, hint) => {
    const trees = lineageOf(path, subtreeAt).flatMap((start) => subtreeAt(start) ?? [])
    const find = (pick: (tree: Subtree) => OutlineEntry | undefined): OutlineEntry | undefined =>
      trees.map(pick).find(Boolean)
    const hinted = hint
      ? (find((tree) => (tree.byPart ??= byPartOf(tree.entries)).get(hint)) ??
        find(({ entries }) => entries.findLast(({ value }) => value?.includes(hint))))
      : undefined
    const found = hinted ?? find(({ last }) => last)
    return found ?? (path.length > 1 ? locate(path.slice(0, -1), hint) : undefined)
  }
  return locate
}

function byPartOf(entries: Outline): Map<string, OutlineEntry> {
  const partsOf = ({ value }: OutlineEntry): string[] => value?.split(/:|\/(?=udp|tcp)/) ?? []
  return new Map(entries.flatMap((entry) => partsOf(entry).map((part) => [part, entry] as const)))
}

/** Returns the path, and the same path in each service that its service extends. */
function lineageOf(path: KeyPath, subtreeAt: (path: KeyPath) => Subtree | undefined): KeyPath[] {
  const [section, service, ...rest] = path
  if (section !== 'services' || service === undefined) return [path]
  const names = new Set([service])
  for (const name of names) {
    for (const { path: other, value } of subtreeAt([section, name, 'extends'])?.entries ?? [])
      if (other[3] !== 'file' && value) names.add(value)
  }
  return [...names].map((name) => [section, name, ...rest])
}

/** Returns the entries whose path matches a pattern, such as `services.*.image`. */
export function entriesAt(outline: Outline, ...patterns: readonly string[]): OutlineEntry[] {
  const wanted = patterns.map((pattern) => pattern.split('.').filter(Boolean))
  return outline.filter(({ path }) =>
    wanted.some(
      (keys) =>
        keys.length === path.length && keys.every((key, at) => key === '*' || key === path[at]),
    ),
  )
}

/** Returns the value at a dotted path of parsed JSON or YAML. */
export function valueAt(value: unknown, path: string): unknown {
  const inner = (outer: unknown, key: string): unknown =>
    (outer as Readonly<Record<string, unknown>> | null | undefined)?.[key]
  return path.split('.').reduce(inner, value)
}

/** The units of a duration in Go, in which Compose prints it. */
const UNIT_MS: Readonly<Record<string, number>> = { h: 3_600_000, m: 60_000, s: 1000, ms: 1 }

/** Returns the duration at a dotted path. Units below a millisecond count as nothing. */
export function durationMsAt(value: unknown, path: string): number | undefined {
  const text = valueAt(value, path)
  if (typeof text !== 'string') return undefined
  return [...text.matchAll(/([\d.]+)([^\d.]+)/g)].reduce(
    (sum, [, count, unit = '']) => sum + Number(count) * (UNIT_MS[unit] ?? 0),
    0,
  )
}

/** Deduplicates findings, and sorts them by file and line. */
export function inReadingOrder(findings: readonly Remark[]): Remark[] {
  return [...new Map(findings.map((one) => [findingLine(one), one])).values()].sort((one, other) =>
    one.file === other.file ? (one.line ?? 0) - (other.line ?? 0) : one.file < other.file ? -1 : 1,
  )
}

/** Returns the subtree of each entry whose path matches, as an outline of its own. */
export function partsAt(outline: Outline, ...patterns: readonly string[]): Outline[] {
  let start = 0
  return entriesAt(outline, ...patterns).map((top) => {
    start = outline.indexOf(top, start)
    const depth = top.path.length
    let end = start + 1
    while ((outline[end]?.path.length ?? 0) > depth) end++
    return outline.slice(start, end).map((entry) => ({ ...entry, path: entry.path.slice(depth) }))
  })
}
