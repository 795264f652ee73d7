/** Where things stand in a project's files. Compose's own result has no lines. */

export interface Spot {
  /** Relative to the project's folder. */
  readonly file: string
  /** From 1. */
  readonly line?: number
}

/** Something that is not done as it is written. It holds no secret. */
export interface Finding extends Spot {
  /** `refusal`: the project cannot run. */
  readonly severity: 'refusal' | 'warning'
  readonly message: string
}

export type KeyPath = readonly string[]
export type TextRange = readonly [start: number, end: number]

/** A key or an item of YAML, with aliases and merges written out, or a line of an env file. */
export interface OutlineEntry extends Spot {
  readonly path: KeyPath
  /** Of a scalar. */
  readonly value?: string
  readonly valueRange?: TextRange
  readonly keyRange?: TextRange
}

/** Later files come later. */
export type Outline = readonly OutlineEntry[]

/** Says something of one place. */
export interface Remarks {
  refuse(message: string): void
  warn(message: string): void
}

/** @param hint - a part of the value, which tells the items of a list apart */
export type RemarksAt = (path: KeyPath, hint?: string) => Remarks

export function remarksOn({ file, line }: Spot, findings: Finding[]): Remarks {
  const add = (severity: Finding['severity']) => (message: string) => {
    findings.push({ file, ...(line !== undefined && { line }), severity, message })
  }
  return { refuse: add('refusal'), warn: add('warning') }
}

/** As compilers write it, and safe for a terminal. */
export function findingLine({ file, line, message }: Finding): string {
  const spot = file === '' ? '' : `${file}${line === undefined ? '' : `:${line}`}: `
  return `${spot}${message}`.replaceAll(/\p{Cc}/gu, '?')
}

/** The entry that gave the model this path, or else the nearest above it. */
export function locate(outline: Outline, path: KeyPath, hint?: string): Spot | undefined {
  const below = lineageOf(outline, path).map((start) =>
    outline.filter((entry) => start.every((key, at) => entry.path[at] === key)),
  )
  const find = (fits: (entry: OutlineEntry) => boolean): Spot | undefined =>
    below.map((entries) => entries.findLast(fits)).find(Boolean)
  const hinted = hint
    ? (find(({ value }) => value?.split(/:|\/(?=udp|tcp)/).includes(hint) === true) ??
      find(({ value }) => value?.includes(hint) === true))
    : undefined
  const found = hinted ?? find((entry) => entry.path.length === path.length)
  return found ?? (path.length > 1 ? locate(outline, path.slice(0, -1)) : undefined)
}

/** The path, and the same in each service that its service extends. */
function lineageOf(outline: Outline, path: KeyPath): KeyPath[] {
  const [section, service, ...rest] = path
  if (section !== 'services' || service === undefined) return [path]
  const names = new Set([service])
  for (const name of names) {
    for (const { path: other, value } of outline) {
      if (other[1] === name && other[2] === 'extends' && other[3] !== 'file' && value) {
        names.add(value)
      }
    }
  }
  return [...names].map((name) => [section, name, ...rest])
}

/** Entries whose path fits, as `services.*.image`. */
export function entriesAt(outline: Outline, ...patterns: readonly string[]): OutlineEntry[] {
  const wanted = patterns.map((pattern) => pattern.split('.').filter(Boolean))
  return outline.filter(({ path }) =>
    wanted.some(
      (keys) =>
        keys.length === path.length && keys.every((key, at) => key === '*' || key === path[at]),
    ),
  )
}

/** What lies at this path of parsed JSON or YAML. */
export function valueAt(value: unknown, path: string): unknown {
  const inner = (outer: unknown, key: string): unknown =>
    (outer as Readonly<Record<string, unknown>> | null | undefined)?.[key]
  return path.split('.').reduce(inner, value)
}

/** By file and line, each once. */
export function inReadingOrder(findings: readonly Finding[]): Finding[] {
  return [...new Map(findings.map((one) => [findingLine(one), one])).values()].sort((one, other) =>
    one.file === other.file ? (one.line ?? 0) - (other.line ?? 0) : one.file < other.file ? -1 : 1,
  )
}

/** An outline of its own for each entry whose path fits: that, and what is in it. */
export function partsAt(outline: Outline, ...patterns: readonly string[]): Outline[] {
  return entriesAt(outline, ...patterns).map((top) => {
    const [start, depth] = [outline.indexOf(top), top.path.length]
    let end = start + 1
    while ((outline[end]?.path.length ?? 0) > depth) end++
    return outline.slice(start, end).map((entry) => ({ ...entry, path: entry.path.slice(depth) }))
  })
}
