/** What became of what the server has proposed, and how a client is told. */
import type { CommandResult, PrimaryAnswer, PrimaryFailure } from './model.ts'

/** What became of a command. `dropped`: surely of no effect. `unknown`: leadership was lost. */
export type CommandOutcome =
  | { readonly kind: 'applied'; readonly result: CommandResult }
  | { readonly kind: 'dropped' }
  | { readonly kind: 'unknown' }

export function failed(why: PrimaryFailure): PrimaryAnswer {
  return { type: 'failed', why }
}

export const NO_KEEPER: PrimaryAnswer = failed({
  code: 'denied',
  reason: 'nodes of this type keep no state',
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
