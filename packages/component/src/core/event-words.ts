import type { NewEvent } from './history.ts'

/** The fields of a log event, each as text. */
export type EventFields = Readonly<Record<string, string | undefined>>

/** How log events are shown on the terminal of a daemon, and in the network's history. */
export interface EventWords {
  /** The log events that a terminal does not show. */
  readonly untold?: readonly string[]
  /** For each event, a function that returns the text that a terminal shows instead, if any. */
  readonly sentences?: Readonly<Record<string, (fields: EventFields) => string | undefined>>
  /**
   * What the history says about a log event, or about a command that a user has completed. A
   * function gets the fields of the event or the command's input, and this node's id as `self`. A
   * command whose result has `isUnchanged: true` is no event.
   */
  readonly history?: Readonly<Record<string, (fields: EventFields) => NewEvent | undefined>>
}

/**
 * Returns the `history` of commands that act on the thing in their field `name`. A call with
 * `isPlan` changes nothing, and is no event.
 *
 * @param kind - what that thing is, such as `volume`
 * @param verbs - what each command does, such as `{ 'volume.create': 'created' }`
 */
export function commandEvents(
  kind: string,
  verbs: Readonly<Record<string, string>>,
): NonNullable<EventWords['history']> {
  const entries = Object.entries(verbs).map(([type, verb]) => {
    const eventOf = ({ name = '', isPlan }: EventFields): NewEvent | undefined =>
      isPlan === 'true'
        ? undefined
        : {
            type,
            subject: name,
            message: `The ${kind} ${name} was ${verb}.`,
          }
    return [type, eventOf] as const
  })
  return Object.fromEntries(entries)
}
