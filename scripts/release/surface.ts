/**
 * What users of the project rest on, as lines that can be compared: names and signatures of the
 * libraries, commands, requests, settings, metrics, exit codes. See released/README.md.
 */

/** Ends the line of what somebody must give who uses what it belongs to: it may go. */
export const MUST_BE_GIVEN = ' must be given'

export interface SurfaceLine {
  readonly text: string
  /** What its users must give or keep to: who used this before the line was there does not. */
  readonly neededIn?: string
}

/** Lines by the name of their file: a package, without `.txt`. */
export type Surface = ReadonlyMap<string, readonly SurfaceLine[]>

/** A line that differs from what was released, and why nobody breaks. */
export interface Change {
  readonly file: string
  /** As it was released. Absent: there was none, and now somebody must give something. */
  readonly was?: string
  /** As it is. Absent: it is gone. */
  readonly is?: string
  readonly because: string
}

/** Sorts, and leaves out what is there twice. */
export function sortLines(lines: Iterable<SurfaceLine>): readonly SurfaceLine[] {
  const byText = new Map([...lines].map((line) => [line.text, line]))
  return [...byText.values()].sort((a, b) => (a.text < b.text ? -1 : a.text > b.text ? 1 : 0))
}

/** What has changed in one file and may break somebody: without a reason. */
function changesIn(
  file: string,
  released: readonly string[],
  current: readonly SurfaceLine[],
): Omit<Change, 'because'>[] {
  const was = new Set(released)
  const is = new Set(current.map(({ text }) => text))
  const isKnown = (place: string): boolean =>
    was.has(place) || released.some((text) => text.startsWith(`${place}: `))
  const gone = released.filter((text) => !is.has(text) && !text.endsWith(MUST_BE_GIVEN))
  const needed = current.filter(
    ({ text, neededIn }) => neededIn !== undefined && !was.has(text) && isKnown(neededIn),
  )
  return [
    ...gone.map((text) => ({ file, was: text })),
    ...needed.map(({ text }) => ({ file, is: text })),
  ]
}

/**
 * Looks for what breaks somebody who uses what was released: a line that is gone or changed, or
 * something new that must be given, unless `changes` says why not.
 *
 * @returns a line for each fault; an entry of `changes` that matches nothing, or gives no reason,
 * is one too
 */
export function compareSurface(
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
