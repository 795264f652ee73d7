/** Of an event in the log, each as text. */
export type EventFields = Readonly<Record<string, string | undefined>>

/** How events are told to whoever sits at the terminal of a daemon. */
export interface EventWords {
  /** Events of the log that a terminal does not show. */
  readonly untold?: readonly string[]
  /** By event: what a terminal shows in its place, if anything. */
  readonly sentences?: Readonly<Record<string, (fields: EventFields) => string | undefined>>
}
