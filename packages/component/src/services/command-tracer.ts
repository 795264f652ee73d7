/** A command as a trace shows it. */
export interface TracedCommand {
  readonly name: string
  /** What the audit log records of it, and so nothing secret. */
  readonly fields: Readonly<Record<string, string>>
  /** Set if a user has sent it, with the request's header of W3C Trace Context. */
  readonly request?: { readonly traceparent?: string | string[] | undefined } | undefined
}

/** What the node itself needs from the component that sends traces. */
export interface CommandTracer {
  /** Runs the command's work in a span, and settles as it does. */
  trace<Result>(command: TracedCommand, work: () => Promise<Result>): Promise<Result>
}
