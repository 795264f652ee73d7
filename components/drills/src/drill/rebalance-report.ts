import type { FailoverReport } from './failover-report.ts'

/** A busy guest of `drill rebalance`. Its rates count the requests that it has answered. */
export interface RebalancedGuest extends Pick<FailoverReport, 'acknowledged' | 'missing'> {
  readonly name: string
  /** The machine that runs it at the end. */
  readonly node: string
  readonly beforePerSecond: number
  readonly afterPerSecond: number
  /** Its client's longest wait during the moves. */
  readonly clientGapMs: number
}

/** The result of `drill rebalance`. */
export interface RebalanceReport {
  readonly ok: boolean
  /** The moves that `rebalance --load` has made, in its own words. */
  readonly moves: readonly string[]
  /** It is empty if the drill has ended early. */
  readonly guests: readonly RebalancedGuest[]
  /** The reasons why the drill failed. */
  readonly failures: readonly string[]
}

/** Formats the report for the terminal. */
export function describeRebalance({ ok, guests, failures }: RebalanceReport): readonly string[] {
  return [
    ...guests.map(
      ({ name, node, beforePerSecond, afterPerSecond, clientGapMs }) =>
        `${name} runs on ${node}: ${beforePerSecond} requests a second before, ` +
        `${afterPerSecond} after; its client waited up to ${clientGapMs} ms`,
    ),
    ok ? 'ok: the busy guests were separated, and no key was lost' : failures.join('; '),
  ]
}
