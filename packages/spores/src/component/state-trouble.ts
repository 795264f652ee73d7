/** Why the shared state does not answer, as far as the node knows that was asked for it. */
import { withRemedy } from '@mycelium/component'
import { diskRefusalOf } from '@mycelium/disk'
import { KeyValueOutcomeUnknownError, KeyValueUnavailableError } from '@mycelium/interface'
import type { PrimaryStatus } from '../primary-status.ts'
import type { Primary } from '../primary.ts'
import { remedyOfState } from './words.ts'

/** Asks the state. What rejects for want of a majority says so, and what to do about it. */
export async function askState<Result>(
  primary: Primary,
  ask: () => Promise<Result>,
): Promise<Result> {
  try {
    return await ask()
  } catch (error) {
    throw explained(error, primary.status())
  }
}

/** Why this node has ceased to keep the state, and what to do. */
export function failureInWords(error: Error): string {
  return (
    withRemedy(error, remedyOfState) + (diskRefusalOf(error) ? ', and start the node again' : '')
  )
}

type Standing = Pick<PrimaryStatus, 'phase' | 'leader' | 'message' | 'error'>

function troubleOf({ phase, leader, message, error }: Standing): string | undefined {
  if (error !== undefined) return failureInWords(error)
  // Whoever keeps nothing knows only that nobody answers.
  if (phase !== 'member' || leader !== undefined) return undefined
  return (
    `${message}. To do: start the other nodes that keep it (mycelium members), or, if most are ` +
    'lost for good and stay off, stop this one and mycelium kv restore --from-disk'
  )
}

export function explained(error: unknown, standing: Standing): unknown {
  const why = troubleOf(standing)
  if (why === undefined) return error
  if (error instanceof KeyValueUnavailableError) {
    return new KeyValueUnavailableError(why, { cause: error })
  }
  if (error instanceof KeyValueOutcomeUnknownError) {
    return new KeyValueOutcomeUnknownError(why, { cause: error })
  }
  return error
}
