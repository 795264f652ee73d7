import type { EventWords } from '@mycelium/component/core'
import type { Logger } from '@mycelium/interface'
import { eventSentence } from './core/event-sentence.ts'

export const LOG_LEVELS = ['trace', 'debug', 'info', 'warn', 'error'] as const
export type LogLevel = (typeof LOG_LEVELS)[number]
/** Whoever wants more than that wants all. */
const TOLD_FROM = LOG_LEVELS.indexOf('info')

export interface LeveledLogger extends Logger {
  level: LogLevel
  /** The newest lines, oldest first: at most {@link LOG_LINES_KEPT}. */
  readonly recent: readonly string[]
}

export interface LoggerInit {
  readonly level: LogLevel
  /**
   * `json`: one object a line; `text`: the same for people; `sentences`: what people should know of
   * it, and all of it as text while the level is `debug` or `trace`.
   */
  readonly form: 'json' | 'text' | 'sentences'
  /** For `sentences`. @default none: events as they are named */
  readonly words?: readonly EventWords[]
  readonly write: (line: string) => void
  readonly unixMs: () => number
}

/** Longest text of one field; the rest is cut off. */
const FIELD_CHARACTERS_MAX = 2_048

/** For whoever asks later: some 300 bytes each. More costs memory of every node, all the time. */
export const LOG_LINES_KEPT = 500

export function createLogger(init: LoggerInit): LeveledLogger {
  const { level, form, words = [], write, unixMs } = init
  const recent: string[] = []
  const logger: LeveledLogger = {
    level,
    recent,
    log: (at, event, fields = {}) => {
      if (LOG_LEVELS.indexOf(at) < LOG_LEVELS.indexOf(logger.level)) return
      const time = new Date(unixMs()).toISOString()
      const shown = Object.fromEntries(
        Object.entries(fields).map(([name, value]) => [name, plain(value)]),
      )
      const line =
        form === 'json'
          ? JSON.stringify({ time, level: at, event, ...shown })
          : `${time} ${at.padEnd(5)} ${event}${textOf(shown)}`
      if (recent.push(line) > LOG_LINES_KEPT) recent.shift()
      if (form !== 'sentences' || LOG_LEVELS.indexOf(logger.level) < TOLD_FROM) return write(line)
      const sentence = eventSentence(event, shown, words)
      if (sentence !== undefined) write(`${clockTime(unixMs())}  ${sentence}`)
    },
  }
  return logger
}

/** Of this machine's clock, as `08:05:12`. */
function clockTime(unixMs: number): string {
  return new Date(unixMs).toTimeString().slice(0, '08:05:12'.length)
}

/** What JSON can hold and one line can show. */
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
