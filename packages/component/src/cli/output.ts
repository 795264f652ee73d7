/** The one place where the command line prints, and so the one that escapes. */
import { type NodeNames, withNodeNames } from '../core/node-names.ts'
import type { CommandContext, OutputFormat, Streams } from './context.ts'
import { inOneLine, keepingLayout } from '../core/escape.ts'
import { namedLines } from './named-lines.ts'
import { isRaw } from './raw.ts'

/** The members of a {@link CommandContext} that print. */
export type Output = Pick<
  CommandContext,
  'isForPeople' | 'isLive' | 'print' | 'result' | 'progress' | 'note' | 'hint' | 'typed'
>

export interface OutputInit {
  readonly format: OutputFormat
  /** Which of the streams are terminals. */
  readonly terminals: Readonly<Record<keyof Streams, boolean>>
  readonly typed: CommandContext['typed']
  /** The names that replace node ids on standard output. */
  readonly names: NodeNames
  /**
   * True for a third party's command, which may print several lines or colors in one call.
   * @default false
   */
  readonly keepsLayout?: boolean
}

/** Creates the output of one command. Each string that it is given becomes one line. */
export async function createOutput(
  { stdout, stderr }: Streams,
  { format, terminals, typed, names, keepsLayout = false }: OutputInit,
): Promise<Output> {
  const isForPeople = format === 'table'
  const render = format === 'yaml' ? (await import('../yaml.ts')).renderYaml : renderJson
  const escape = keepsLayout ? keepingLayout : inOneLine
  const write = (line: string): void => void stdout.write(`${line}\n`)
  const print = (line: string): void => write(escape(withNodeNames(line, names)))
  const note = (line: string): void => void stderr.write(`${escape(typed(line))}\n`)
  const hinted = new Set<string>()
  return {
    isForPeople,
    isLive: isForPeople && terminals.stdout,
    result: (schema, value, table) => {
      if (!isForPeople) return void stdout.write(render({ schema, ...value }))
      const lines = table()
      if (isRaw(lines))
        for (const line of lines) write(terminals.stdout ? keepingLayout(line) : line)
      else for (const line of namedLines(lines, names)) write(escape(line))
    },
    print,
    progress: isForPeople ? (line) => print(typed(line)) : note,
    note,
    hint: (line) => {
      if (!terminals.stderr || hinted.has(line)) return
      hinted.add(line)
      note(line)
    },
    typed,
  }
}

function renderJson(value: object): string {
  return `${inOneLine(JSON.stringify(value))}\n`
}
