/** The fields of a log event, each as text. */
export type EventFields = Readonly<Record<string, string | undefined>>

/** How log events are shown on the terminal of a daemon. */
export interface EventWords {
  /** The log events that a terminal does not show. */
  readonly untold?: readonly string[]
  /** For each event, a function that returns the text that a terminal shows instead, if any. */
  readonly sentences?: Readonly<Record<string, (fields: EventFields) => string | undefined>>
}
