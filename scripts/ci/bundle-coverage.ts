/**
 * Maps the coverage of a bundled part to source lines. Minifying joins and reorders statements, so
 * the mapping uses identifiers and keywords instead of statements.
 */
import type { Profiler } from 'node:inspector'
import { readFileSync } from 'node:fs'
import { SourceMap, type SourceMapPayload, type SourceMapping } from 'node:module'
import { dirname, resolve } from 'node:path'

/** Returns 1 at each offset of a script whose code ran. */
export function offsetsRunIn({ functions }: Profiler.ScriptCoverage): Uint8Array {
  // Ranges nest, and the innermost one counts.
  const ranges = functions
    .flatMap((one) => one.ranges)
    .sort((one, other) => one.startOffset - other.startOffset || other.endOffset - one.endOffset)
  const hasRun = new Uint8Array(ranges.reduce((end, { endOffset }) => Math.max(end, endOffset), 0))
  for (const { startOffset, endOffset, count } of ranges) {
    hasRun.fill(Math.min(count, 1), startOffset, endOffset)
  }
  return hasRun
}

/** Yields a source's path and a line, counted from 1, for each word of `file` that ran. */
export function* linesRunIn(
  file: string,
  coverage: Profiler.ScriptCoverage,
): Iterable<readonly [source: string, line: number]> {
  const code = readFileSync(file, 'utf8')
  const map = new SourceMap(JSON.parse(readFileSync(`${file}.map`, 'utf8')) as SourceMapPayload)
  const hasRun = offsetsRunIn(coverage)
  let offset = 0
  for (const [line, text] of code.split('\n').entries()) {
    for (const { index: column } of text.matchAll(/[\w$#]+/g)) {
      if (!hasRun[offset + column]) continue
      const entry: Partial<SourceMapping> = map.findEntry(line, column)
      const { originalSource, originalLine = 0, generatedColumn } = entry
      // The bundler's own code has no source.
      if (originalSource === undefined || generatedColumn !== column) continue
      yield [resolve(dirname(file), originalSource), originalLine + 1]
    }
    offset += text.length + 1
  }
}
