/** The result of `drill service`. Figures that the drill did not reach are null. */
export interface ServiceReport {
  readonly ok: boolean
  /** The number of links between the endpoint and the instance, before and after the fault. */
  readonly links: readonly [before: number, after: number] | null
  /** The longest stall of the download. */
  readonly downloadGapMs: number | null
  /** The longest time between two WebSocket responses. */
  readonly sessionGapMs: number | null
  /** The slowest of the first requests after the instance's machine failed. */
  readonly requestMs: number | null
  /** The reasons why the drill failed. */
  readonly failures: readonly string[]
}

/** Formats the report for the terminal. */
export function describeService(report: ServiceReport): readonly string[] {
  const { ok, links, downloadGapMs, sessionGapMs, requestMs, failures } = report
  return [
    ...(links === null || downloadGapMs === null
      ? []
      : [
          `${links[0]} links, then ${links[1]}: longest gap of the download ${downloadGapMs} ms, ` +
            `of the WebSocket ${sessionGapMs} ms`,
        ]),
    ...(requestMs === null ? [] : [`requests after the failure of a machine: ${requestMs} ms`]),
    ok ? 'ok: no stream broke, and no request failed' : failures.join('; '),
  ]
}
