/** Replaces node ids with names in the output for people. */
import { type NodeNames, withNodeNames } from '../core/node-names.ts'
import { renderTable } from './table.ts'

/** Matches the head of a table: two or more titles in capitals. */
const HEAD = /^[A-Z]+(?: [A-Z]+)*(?: {2,}[A-Z]+(?: [A-Z]+)*)+$/
/** The title of a column whose ids stay. */
const ID_TITLE = 'ID'

/**
 * Replaces the ids in the lines of a result. A table that `renderTable` made is laid out again,
 * because a name is not as long as an id.
 */
export function namedLines(lines: readonly string[], names: NodeNames): readonly string[] {
  if (names.size === 0) return lines
  const named: string[] = []
  while (named.length < lines.length) {
    const rest = lines.slice(named.length)
    const [first = ''] = rest
    named.push(...(HEAD.test(first) ? namedTable(rest, names) : [withNodeNames(first, names)]))
  }
  return named
}

/** Returns the lines of the table with which `lines` start. */
function namedTable([head = '', ...lines]: readonly string[], names: NodeNames): readonly string[] {
  const columns = [...head.matchAll(/[A-Z]+(?: [A-Z]+)*/g)]
  const titles = columns.map(([title]) => title)
  const starts = columns.map(({ index }) => index)
  const rows: string[][] = []
  for (const line of lines) {
    const cells = cellsOf(line, starts)
    if (cells === undefined) break
    rows.push(
      cells.map((cell, at) => (titles[at] === ID_TITLE ? cell : withNodeNames(cell, names))),
    )
  }
  return renderTable(titles, rows)
}

/** Splits a row at the columns' offsets. Returns undefined if the line is no row of this table. */
function cellsOf(line: string, starts: readonly number[]): string[] | undefined {
  const characters = [...line]
  const reached = starts.slice(1).filter((start) => start < characters.length)
  const isGapBefore = (start: number): boolean =>
    characters[start - 2] === ' ' && characters[start - 1] === ' '
  if (reached.length === 0 || !reached.every(isGapBefore)) return undefined
  return starts.map((start, at) =>
    characters
      .slice(start, starts[at + 1])
      .join('')
      .trimEnd(),
  )
}
