/** What components contribute to the history of a network, which `mycelium events` prints. */

/** Something that has happened, and that the owner of a network would want to know. */
export interface NewEvent {
  /** What has happened, in a stable form for programs, such as `vm.takeover`. */
  readonly type: string
  /** The name of the service, or the id of the node, to which it has happened. */
  readonly subject: string
  /** One or two sentences without secrets. Node ids in them are replaced by names. */
  readonly message: string
  /** @default false */
  readonly isTrouble?: boolean | undefined
  /**
   * Identifies one occurrence that several nodes report, such as the epoch of a takeover. Without
   * it, consecutive reports of the same type and subject within a minute are one event. Reports
   * with the same UUID are one event however far apart they are.
   */
  readonly occurrence?: string | undefined
  /** How long its subject was measured to be silent because of it. */
  readonly waitedMs?: number | undefined
  /** The duration of each of its steps, in their order. Its trace has a span for each. */
  readonly stepsMs?: Readonly<Record<string, number>>
}

/** The events of this node. */
export interface History {
  /** Adds an event. It never blocks or throws. */
  record(event: NewEvent): void
  /** Calls `listener` with each further event, until the returned function is called. */
  follow(listener: (event: NewEvent) => void): () => void
}
