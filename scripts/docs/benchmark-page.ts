/**
 * Fills the tables of `docs/reference/benchmarks.md` with the figures of one run.
 *
 * The page says what it shows. A table below the line `<!-- bench NAME -->` takes its figures from
 * that benchmark. The columns `what` and `baseline` of a row name its figure. Its `aim`, if it has
 * one, is a bound such as `at most 80` for the result, or `ratio at least 0.5`.
 */
import { table } from './markdown.ts'

/** One measurement of a benchmark, beside that of an alternative. */
export interface Figure {
  readonly name: string
  readonly unit: string
  /** The number of samples of our implementation. */
  readonly samples: number
  /** The median of our implementation. */
  readonly ours: number
  /** The interquartile range, in `unit`. */
  readonly oursSpread: number
  /** The name of the alternative that ours is compared with. */
  readonly peerName: string
  /** The median of the alternative. */
  readonly peer: number
}

const HEADER = ['what', 'result', 'baseline', 'its result', 'ratio', 'aim']
const TABLE = /(?<=^<!-- bench ([\w-]+) -->\n\n)(?:\|.*\n)+/gm
const ORIGIN = /(?<=^<!-- origin -->\n\n).*/m
const AIM = /^(ratio )?at (most|least) ([\d,.]*\d)/

/** Returns the names of the benchmarks from which the page takes figures. */
export function benchmarksOf(page: string): string[] {
  return [...page.matchAll(TABLE)].map(([, name = '']) => name)
}

/**
 * Returns the page with the figures of one benchmark.
 * @throws if a row names no figure of it
 */
export function withFigures(page: string, benchmark: string, figures: readonly Figure[]): string {
  return page.replaceAll(TABLE, (text, name: string) => {
    if (name !== benchmark) return text
    const [header = [], , ...rows] = text.trimEnd().split('\n').map(cellsOf)
    const filled = rows.map((cells) => {
      const [what, baseline, aim] = ['what', 'baseline', 'aim'].map(
        (column) => cells[header.indexOf(column)] ?? '',
      )
      const figure = figures.find(
        (one) => one.name === what && withoutVersion(one.peerName) === withoutVersion(baseline),
      )
      if (figure) return rowOf(figure, aim)
      throw new Error(`${benchmark} has no figure '${what}' beside '${baseline}'`)
    })
    return `${table(HEADER, filled)}\n`
  })
}

/** Returns the page with the sentence that says where and when its figures were measured. */
export function withOrigin(page: string, sentence: string): string {
  return page.replace(ORIGIN, () => sentence)
}

function cellsOf(line: string): string[] {
  return line
    .split('|')
    .slice(1, -1)
    .map((cell) => cell.trim())
}

/** A baseline such as `etcd 3.4.23` stays the same baseline in another version. */
function withoutVersion(name = ''): string {
  return name.replace(/ \d+(?:[.]\d+)+$/, '')
}

function rowOf({ name, unit, ours, peerName, peer }: Figure, aim = ''): string[] {
  const ratio = ours / peer
  const [bound, isOfRatio, side, limit = ''] = AIM.exec(aim) ?? []
  if (bound === undefined && aim !== '') throw new Error(`the aim '${aim}' is no bound`)
  const excess = (isOfRatio ? ratio : ours) - Number(limit.replaceAll(',', ''))
  const isMissed = bound !== undefined && (side === 'most' ? excess > 0 : excess < 0)
  const verdict = `${bound ?? ''}${isMissed ? ': **missed**' : ''}`
  return [
    name,
    `${rounded(ours, 3)} ${unit}`,
    peerName,
    rounded(peer, 3),
    rounded(ratio, 2),
    verdict,
  ]
}

function rounded(value: number, maximumSignificantDigits: number): string {
  return value.toLocaleString('en', { maximumSignificantDigits })
}
