/** What a drill of an endpoint found. What it did not come to is null. */
export interface ServiceReport {
  readonly ok: boolean
  /** Links between the endpoint and the instance before the fault, and after it. */
  readonly links: readonly [before: number, after: number] | null
  /** Longest time in which nothing came of the download, in milliseconds. */
  readonly downloadGapMs: number | null
  /** The same of the answers in a WebSocket. */
  readonly sessionGapMs: number | null
  /** Slowest of the first requests after the death of the instance's machine. */
  readonly requestMs: number | null
  /** Why it is not ok. */
  readonly failures: readonly string[]
}

/** The report for a person. */
export function describeService(report: ServiceReport): readonly string[] {
  const { ok, links, downloadGapMs, sessionGapMs, requestMs, failures } = report
  return [
    ...(links === null || downloadGapMs === null
      ? []
      : [
          `${links[0]} links, then ${links[1]}: longest gap of the download ${downloadGapMs} ms, ` +
            `of the WebSocket ${sessionGapMs} ms`,
        ]),
    ...(requestMs === null ? [] : [`requests after the death of a machine: ${requestMs} ms`]),
    ok ? 'ok: no stream broke, and no request failed' : failures.join('; '),
  ]
}
