/**
 * Represents the project's public surface as comparable lines: the libraries' names and signatures,
 * commands, requests, settings, metrics and exit codes. See released/README.md.
 */

/** The suffix of a line that marks an input as required. Removing such a line breaks no user. */
export const MUST_BE_GIVEN = ' must be given'

export interface SurfaceLine {
  readonly text: string
  /**
   * Set if the line is a requirement. It names the item whose existing users the line would break
   * if it were new.
   */
  readonly neededIn?: string
  /** True if another package declares it. A release lists it only for that package. */
  readonly isBorrowed?: boolean
}

/** The lines of each package, keyed by its file name without `.txt`. */
export type Surface = ReadonlyMap<string, readonly SurfaceLine[]>

/** A line that differs from the release, with the reason why no user is affected. */
export interface Change {
  readonly file: string
  /** The line as released. It is absent for a new requirement. */
  readonly was?: string
  /** The current line. It is absent if the line was removed. */
  readonly is?: string
  readonly because: string
}

/** A definition that has another name than in the release. It stands for all lines that name it. */
export interface Renaming {
  readonly file: string
  readonly renamed: string
  readonly to: string
}

/** Returns the line for a definition that an entry point (face) exports under a further name. */
export function aliasLine(face: string, names: { alias: string; definition: string }): string {
  return `${face} ${names.alias}: alias of ${names.definition}`
}

/** Sorts the lines and removes duplicates. */
export function sortLines(lines: Iterable<SurfaceLine>): readonly SurfaceLine[] {
  const byText = new Map([...lines].map((line) => [line.text, line]))
  return [...byText.values()].sort((a, b) => (a.text < b.text ? -1 : a.text > b.text ? 1 : 0))
}

/** Returns the potentially breaking changes in one file. */
function changesIn(
  file: string,
  released: readonly string[],
  current: readonly SurfaceLine[],
): Omit<Change, 'because'>[] {
  const was = new Set(released)
  const is = new Set(current.map(({ text }) => text))
  const isKnown = (place: string): boolean =>
    was.has(place) || released.some((text) => text.startsWith(`${place}: `))
  // What the release had re-exported too is compared in the file of the package that declares it.
  const wasDeclared = (place: string): boolean =>
    released.some((text) => text.startsWith(`${place}: interface`))
  const gone = released.filter((text) => !is.has(text) && !text.endsWith(MUST_BE_GIVEN))
  const needed = current.filter(
    ({ text, neededIn, isBorrowed }) =>
      neededIn !== undefined &&
      !was.has(text) &&
      (isBorrowed ? wasDeclared(neededIn) : isKnown(neededIn)),
  )
  return [
    ...gone.map((text) => ({ file, was: text })),
    ...needed.map(({ text }) => ({ file, is: text })),
  ]
}

/** Returns a released line with the present names of the definitions. */
function withNewNames(text: string, renamings: readonly Renaming[]): string {
  return text.replaceAll(
    /\w+/g,
    (word) => renamings.find(({ renamed }) => renamed === word)?.to ?? word,
  )
}

/** Returns the lines that a release has after its renamings. Each old export needs an alias. */
function renamedLines(lines: readonly string[], renamings: readonly Renaming[]): string[] {
  const aliases = lines.flatMap((text) => {
    const [, face = '', name] = /^(\.\S*) (\w+): /.exec(text) ?? []
    return renamings
      .filter(({ renamed }) => renamed === name)
      .map(({ renamed, to }) => aliasLine(face, { alias: renamed, definition: to }))
  })
  return [...lines.map((text) => withNewNames(text, renamings)), ...new Set(aliases)]
}

/**
 * Finds breaking changes since a release: a line that was removed or changed, or a new requirement,
 * unless one of the `entries` of its `changes.json` explains it.
 *
 * @returns a line for each problem, including entries that match nothing or give no reason
 */
export function compareSurface(
  released: ReadonlyMap<string, readonly string[]>,
  current: Surface,
  entries: readonly (Change | Renaming)[],
): readonly string[] {
  const renamings = entries.filter((entry) => 'renamed' in entry)
  const within = (file: string): Renaming[] => renamings.filter((one) => one.file === file)
  const renamed = new Map(
    [...released].map(([file, lines]) => [file, renamedLines(lines, within(file))]),
  )
  const changes = entries
    .filter((entry): entry is Change => !('renamed' in entry))
    .map((one) => (one.was ? { ...one, was: withNewNames(one.was, within(one.file)) } : one))
  const stale = renamings.filter(
    (one) => !released.get(one.file)?.some((text) => withNewNames(text, [one]) !== text),
  )
  return [
    ...compareLines(renamed, current, changes),
    ...stale.map((one) => `an entry matches nothing: ${one.file}: ${one.renamed}`),
  ]
}

function compareLines(
  released: ReadonlyMap<string, readonly string[]>,
  current: Surface,
  changes: readonly Change[],
): readonly string[] {
  const faults: string[] = []
  const explained = new Set<Change>()
  const found = [...released].flatMap(([file, lines]) =>
    changesIn(file, lines, current.get(file) ?? []),
  )
  const isNew = ({ file, is }: Change): boolean =>
    is === undefined ||
    (current.get(file)?.some(({ text }) => text === is) === true &&
      released.get(file)?.includes(is) !== true)
  for (const { file, was, is } of found) {
    const entries = changes.filter(
      (change) =>
        change.file === file &&
        (was === undefined ? change.is === is : change.was === was) &&
        isNew(change),
    )
    for (const entry of entries) explained.add(entry)
    if (entries.length > 0) continue
    faults.push(`${file}: ${was === undefined ? `needed now: ${is}` : `gone or changed: ${was}`}`)
  }
  for (const change of changes) {
    const said = `${change.file}: ${change.was ?? change.is}`
    if (change.because.trim() === '') faults.push(`an entry gives no reason: ${said}`)
    if (!explained.has(change)) faults.push(`an entry matches nothing: ${said}`)
  }
  return faults
}
