/** Explains why the shared state is unavailable, as far as this node knows. */
import { explainError } from '@mycelium/component'
import { diskRefusalOf } from '@mycelium/disk'
import { KeyValueOutcomeUnknownError, KeyValueUnavailableError } from '@mycelium/interface'
import { advise, type Advised, withoutRemedy } from '@mycelium/interface/errors'
import type { PrimaryStatus } from '../../primary/primary-status.ts'
import type { Primary } from '../../primary/primary-types.ts'
import { remedyOfState } from './words.ts'

export const REVOKED: Advised = advise(
  'this node has been removed from the network',
  'stop its daemon, and ask a member',
)

/**
 * Runs a request to the state. If it fails for lack of a quorum, the error says so and how to fix
 * it.
 */
export async function askState<Result>(
  {
    primary,
    isRevoked,
  }: { readonly primary: Pick<Primary, 'status'>; readonly isRevoked: () => boolean },
  ask: () => Promise<Result>,
): Promise<Result> {
  try {
    return await ask()
  } catch (error) {
    throw isRevoked() ? withReason(error, REVOKED) : explained(error, primary.status())
  }
}

/** Describes why this node's replica has failed, and how to fix it. */
export function describeFailure(error: Error): Advised {
  const { message, remedy } = explainError(error, remedyOfState)
  const then = diskRefusalOf(error) ? ', and start the node again' : ''
  return { message: message + then, ...(remedy && { remedy: remedy + then }) }
}

type Standing = Pick<PrimaryStatus, 'phase' | 'leader' | 'message' | 'error' | 'pair'>

function troubleOf({ phase, leader, message, error, pair }: Standing): Advised | undefined {
  if (error !== undefined) return describeFailure(error)
  if (pair?.blockedBy !== undefined || pair?.limit?.why === 'disk-stuck')
    return advise(message, 'make that disk work again')
  // A node that is no replica knows only that nothing responds.
  if (phase !== 'member' || leader !== undefined) return undefined
  if (pair?.limit?.unreachable !== undefined && pair.limit.why.startsWith('place-'))
    return advise(message, 'bring back the other machine or the witness')
  return advise(
    message,
    'start the other voters (mycelium members), or, if most are ' +
      'permanently lost and will stay off, stop this node and run mycelium kv restore --from-disk',
  )
}

/** Returns the error with the cause of an outage and advice added, if the status shows one. */
export function explained(error: unknown, standing: Standing): unknown {
  const why = troubleOf(standing)
  return why === undefined ? error : withReason(error, why)
}

function withReason(error: unknown, why: Advised): unknown {
  const [cause, options] = [withoutRemedy(why), { cause: error, remedy: why.remedy }]
  if (error instanceof KeyValueUnavailableError) {
    return new KeyValueUnavailableError(cause, options)
  }
  if (error instanceof KeyValueOutcomeUnknownError) {
    return new KeyValueOutcomeUnknownError(cause, options)
  }
  return error
}
