import { useState } from 'preact/hooks'
import { type Query, untilDue, useWork } from '../../client/use-command.ts'

const LINES_MAX = 2_000
const LINE_CHARS_MAX = 16_384
/** The shortest time between two paints, so that a flood of lines does not block the tab. */
const PAINT_MS = 150
const RETRY_MS = 5_000
/** A log does not say when its old lines have all come. After this silence it counts as empty. */
const EMPTY_MS = 5_000

/** Follows the last lines of a log. When `follow` ends, it starts again and replaces them. */
export function useLines(
  key: string,
  follow: (add: (line: string) => void, signal: AbortSignal) => Promise<unknown>,
): Query<readonly string[]> {
  const [query, setQuery] = useState<Query<readonly string[]>>({})
  useWork(key, async (signal) => {
    while (!signal.aborted) {
      const lines: string[] = []
      let timer: ReturnType<typeof setTimeout> | undefined
      const paint = (error?: Error): void => {
        clearTimeout(timer)
        timer = undefined
        setQuery(({ data = error ? undefined : [] }) => {
          const shown = lines.length > 0 ? [...lines] : data
          return { ...(shown && { data: shown }), error }
        })
      }
      const add = (line: string): void => {
        const shown = line.length > LINE_CHARS_MAX ? `${line.slice(0, LINE_CHARS_MAX)}…` : line
        if (lines.push(shown) > LINES_MAX) lines.shift()
        timer ??= setTimeout(() => paint(), PAINT_MS)
      }
      const silence = setTimeout(paint, EMPTY_MS)
      await follow(add, signal).then(() => paint(), paint)
      clearTimeout(silence)
      await untilDue(RETRY_MS, signal)
    }
  })
  return query
}
