import { inOneLine } from '@mycelium/component/cli'
import type { EventWords, NodeNames } from '@mycelium/component/core'
import type { Logger } from '@mycelium/interface'
import { createUptimeClock } from '@mycelium/interface/system'
import { LOG_LEVELS, type LogLevel } from '../config/log-levels.ts'
import { eventSentence } from '../core/event-sentence.ts'
import { TerminalLog } from './terminal-log.ts'

/** Below this level, the `sentences` form prints every line as text. */
const SENTENCES_LEVEL_MIN = LOG_LEVELS.indexOf('info')

export interface LeveledLogger extends Logger {
  level: LogLevel
  /** Returns the names that sentences show instead of node ids. The daemon sets it. */
  nodeNames?: () => NodeNames
  /** The most recent lines, oldest first: at most {@link LOG_LINES_KEPT}. */
  readonly recent: readonly string[]
  /** Writes the sentences that wait for the name of a node. */
  flush?(): void
}

export interface LoggerInit {
  readonly level: LogLevel
  /**
   * The output format. `json` is one object per line, and `text` is the same with `key=value`
   * fields. `sentences` describes the events that matter to users, but equals `text` at the levels
   * `debug` and `trace`.
   */
  readonly form: 'json' | 'text' | 'sentences'
  /**
   * The sentences for the `sentences` form.
   * @default none, so events are shown by name
   */
  readonly words?: readonly EventWords[]
  readonly write: (line: string) => void
  readonly unixMs: () => number
}

/** The maximum length of a field. Longer values are truncated. */
const FIELD_CHARACTERS_MAX = 2_048

/** The number of lines kept in memory for `log.show`. Each permanently costs about 300 bytes. */
export const LOG_LINES_KEPT = 500

/** Creates the daemon's logger, whose level can be changed at run time. */
export function createLogger(init: LoggerInit): LeveledLogger {
  const { level, form, words = [], write, unixMs } = init
  const recent: string[] = []
  const names = (): NodeNames => logger.nodeNames?.() ?? new Map()
  const clock = { ...createUptimeClock(), unixMs }
  const terminal = form === 'sentences' ? new TerminalLog({ clock, names, write }) : undefined
  const logger: LeveledLogger = {
    level,
    recent,
    flush: () => terminal?.flush(),
    log: (at, event, fields = {}) => {
      if (LOG_LEVELS.indexOf(at) < LOG_LEVELS.indexOf(logger.level)) return
      const time = new Date(unixMs()).toISOString()
      const shown = Object.fromEntries(
        Object.entries(fields).map(([name, value]) => [name, plain(value)]),
      )
      const line = inOneLine(
        form === 'json'
          ? JSON.stringify({ time, level: at, event, ...shown })
          : `${time} ${at.padEnd(5)} ${event}${textOf(shown)}`,
      )
      if (recent.push(line) > LOG_LINES_KEPT) recent.shift()
      if (terminal === undefined || LOG_LEVELS.indexOf(logger.level) < SENTENCES_LEVEL_MIN)
        return write(line)
      const sentence = eventSentence(event, shown, words)
      if (sentence !== undefined) terminal.add(inOneLine(sentence), at !== 'info')
    },
  }
  return logger
}

/** Converts a field to a JSON primitive of bounded length. */
function plain(value: unknown): unknown {
  if (value instanceof Error) return plain(value.message)
  if (typeof value === 'bigint') return value.toString()
  if (typeof value === 'string') return cut(value)
  if (value === null || typeof value === 'number' || typeof value === 'boolean') return value
  return cut(JSON.stringify(value) ?? '')
}

function cut(text: string): string {
  const isLong = text.length > FIELD_CHARACTERS_MAX
  return isLong ? `${text.slice(0, FIELD_CHARACTERS_MAX)}...` : text
}

function textOf(fields: Readonly<Record<string, unknown>>): string {
  return Object.entries(fields)
    .map(([name, value]) => {
      const text = String(value)
      return ` ${name}=${/^[\w./:@-]+$/.test(text) ? text : JSON.stringify(text)}`
    })
    .join('')
}
