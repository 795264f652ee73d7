import { findViolation, type SequentialModel } from '@mycelium/simulator'
import type { ClientCall } from './state-clients.ts'

/** The sequential specification: one register for each key. */
const REGISTER: SequentialModel<string | null, ClientCall, string | boolean | null> = {
  initial: null,
  apply: (state, { kind, value = '', expected }) => {
    if (kind === 'get') return { state, output: state }
    if (kind === 'cas' && state !== expected) return { state, output: false }
    return { state: value, output: true }
  },
  isSame: (one, other) => one === other,
  keyOf: (state) => JSON.stringify(state),
  partitionOf: ({ key }) => key,
}

/** Returns a key whose history is not linearizable, or undefined if there is none. */
export function unexplainedKey(calls: readonly ClientCall[]): string | undefined {
  const operations = relevantCalls(calls).map((call) => ({ ...call, input: call }))
  return findViolation(REGISTER, operations)?.partition
}

/**
 * Drops unanswered reads, and unanswered writes that nobody observed, since each doubles the
 * search. Such a write may still have made a compare-and-swap fail, so those failures are dropped
 * too.
 */
function relevantCalls(calls: readonly ClientCall[]): readonly ClientCall[] {
  const seen = new Set<unknown>()
  for (const { kind, output, expected } of calls) {
    if (kind === 'get') seen.add(output)
    if (kind === 'cas' && output !== false) seen.add(expected)
  }
  const isMute = ({ kind, output, value }: ClientCall): boolean =>
    output === undefined && (kind === 'get' || !seen.has(value))
  const unseen = calls.filter((call) => call.kind !== 'get' && isMute(call))
  const isExcused = ({ key, output, returnedAt }: ClientCall): boolean =>
    output === false && unseen.some((write) => write.key === key && write.invokedAt <= returnedAt)
  return calls.filter((call) => !isMute(call) && !isExcused(call))
}
