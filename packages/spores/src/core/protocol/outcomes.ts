/** The outcomes of the server's proposals, and the responses that they map to. */
import type { CommandResult, PrimaryAnswer, PrimaryFailure } from './model.ts'

/**
 * A command's outcome. `dropped` means certainly no effect; `unknown` means leadership was lost.
 */
export type CommandOutcome =
  | { readonly kind: 'applied'; readonly result: CommandResult }
  | { readonly kind: 'dropped' }
  | { readonly kind: 'unknown' }

export function failed(why: PrimaryFailure): PrimaryAnswer {
  return { type: 'failed', why }
}

export const NOT_LEADER: PrimaryAnswer = failed({ code: 'not-leader' })

/** The response to a node whose type may not be a replica. */
export const NOT_REPLICA: PrimaryAnswer = failed({
  code: 'denied',
  reason: 'nodes of this type cannot be replicas',
})

/** The response of a replica that is not part of a store. */
export const NO_EXTENSIONS: PrimaryAnswer = failed({
  code: 'denied',
  reason: 'only a store of openStore has counters and TTLs of single keys',
})

export const FAILURES: Readonly<Record<'dropped' | 'unknown', PrimaryFailure>> = {
  dropped: { code: 'busy' },
  unknown: { code: 'unknown' },
}

export function isWritten(outcome: CommandOutcome): boolean {
  if (outcome.kind !== 'applied' || outcome.result.type !== 'result') return false
  const { result } = outcome.result
  return result.type === 'transacted' && result.succeeded
}
