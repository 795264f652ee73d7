export type ClientCommand =
  /** Reports after `count` more keys or transfers have been acknowledged. */
  | { readonly type: 'go on'; readonly count: number }
  /** Stops sending, verifies all acknowledged data against the server, and then reports. */
  | { readonly type: 'read all' }

export interface ClientReport {
  /** The number of acknowledged keys or transfers. */
  readonly answered: number
  /** The longest time between two responses since the last report, in milliseconds. */
  readonly gapMs: number
  /** The anomalies that a guest without failures would never show. */
  readonly problems: readonly string[]
}
