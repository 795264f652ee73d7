import { Composer, type CST, type Document, Lexer, LineCounter, Parser } from 'yaml'
import { heedSignal } from './heed-signal.ts'

/** The number of lexical tokens between two looks at the signal. They take about 10 ms. */
const TOKENS_PER_SLICE = 10_000

export interface ParsedYaml {
  readonly documents: readonly Document[]
  readonly lineCounter: LineCounter
}

/**
 * Parses YAML in slices, because a file of 1 MiB takes a second. Duplicate keys are no error here,
 * since the library would compare each key with all others.
 */
export async function parseInSlices(
  text: string,
  signal: AbortSignal | undefined,
): Promise<ParsedYaml> {
  const lineCounter = new LineCounter()
  lineCounter.addNewLine(0)
  const parser = new Parser(lineCounter.addNewLine)
  const trees: CST.Token[] = []
  let count = 0
  for (const token of new Lexer().lex(text)) {
    trees.push(...parser.next(token))
    if (++count % TOKENS_PER_SLICE === 0) await heedSignal(signal)
  }
  const documents = [...new Composer({ uniqueKeys: false }).compose([...trees, ...parser.end()])]
  await heedSignal(signal)
  return { documents, lineCounter }
}
