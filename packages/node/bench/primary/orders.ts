/** The IPC messages between the benchmark and the load program. */

/** Runs a closed-loop load: each caller starts an operation when its previous one has ended. */
export interface RunOrder {
  readonly kind: 'run'
  readonly callers: number
  readonly seconds: number
  /** The fraction of operations that are puts, from 0 to 1. The rest are gets. */
  readonly putShare: number
}

export type Order =
  /** Puts each key once. */
  | { readonly kind: 'fill' }
  | RunOrder
  /** Puts until some time after the first successful put that follows a `kill`. */
  | { readonly kind: 'failover' }
  /** Kills a process. This is the only command that may arrive during another. */
  | { readonly kind: 'kill'; readonly pid: number }
  /** Reads back all that has been acknowledged during failovers. */
  | { readonly kind: 'verify' }

export interface Timed {
  readonly count: number
  /** The latency percentiles in milliseconds, or 0 if there were no operations. */
  readonly p50: number
  readonly p90: number
  readonly p99: number
  readonly p999: number
}

export interface RunReport {
  readonly puts: Timed
  readonly gets: Timed
  /** The number of failed operations. */
  readonly failed: number
  /** The load program's CPU time, user and system. */
  readonly processorMs: number
}

export interface FailoverReport {
  /** The time from the kill to the first acknowledgement of a put sent after it. */
  readonly recoveryMs: number
  /** The longest time without an acknowledgement, among those that ended after the kill. */
  readonly gapMs: number
}

export interface VerifyReport {
  readonly acknowledged: number
  /** The number of acknowledged writes that are missing or wrong. It must be 0. */
  readonly lost: number
}

/** A message from the load program. */
export type Answer =
  | { readonly kind: 'report'; readonly report: unknown }
  | { readonly kind: 'failure'; readonly message: string }
