/**
 * A try runs a machine once with something new, such as settings, and keeps it only if the machine
 * stays healthy. These functions decide; the caller stores the ledger and runs the machine.
 */

/** What a machine stores durably about the thing that it tries. */
export interface TryLedger<Value> {
  /** What the machine starts with. */
  readonly good: Value
  readonly lastTry?: TryOutcome | undefined
}

/** The outcome of a try. Without `failure`, it has passed. */
export interface TryOutcome {
  readonly id: string
  readonly failure?: string | undefined
}

/** A daemon's health at one moment. */
export interface Health {
  readonly failing: readonly { readonly name: string; readonly message: string }[]
  /** The other nodes that it reaches. */
  readonly reached: readonly string[]
  /** The nodes that it reached before a try, and that have been revoked since. */
  readonly revoked?: readonly string[]
  /** True if the network's shared state has responded since the daemon started. */
  readonly hasNetwork: boolean
}

/**
 * Records a try as failed. Store this before the try begins: then a crash or a power cut leaves the
 * good value in place, and the try is not repeated.
 */
export function spendTry<Value>(
  { good }: TryLedger<Value>,
  id: string,
  failure = 'its daemon or its machine stopped during the try',
): TryLedger<Value> {
  return { good, lastTry: { id, failure } }
}

/** Records a try as passed, which makes its value the good one. */
export function confirmTry<Value>(id: string, value: Value): TryLedger<Value> {
  return { good: value, lastTry: { id } }
}

/**
 * Returns in what way a daemon is worse off than before a try, if it is. A check that failed before
 * may still fail, so that a try can repair one of several faults.
 */
export function regressionOf({
  before,
  now,
}: Readonly<Record<'before' | 'now', Health>>): string | undefined {
  const lost = before.reached.filter(
    (node) => !now.reached.includes(node) && !now.revoked?.includes(node),
  )
  if (lost.length > 0) {
    return now.reached.length === 0 ? 'it reached no other node' : `it did not reach ${lost[0]}`
  }
  const check = now.failing.find(({ name }) => !before.failing.some((one) => one.name === name))
  if (check) return `its check ${check.name} failed: ${check.message}`
  return now.hasNetwork ? undefined : 'it did not reach the shared state'
}
