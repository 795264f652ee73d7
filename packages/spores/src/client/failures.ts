/** What members answer when they do not do it, as the errors of the contract. */
import {
  KeyValueCompactedError,
  KeyValueDeniedError,
  KeyValueFullError,
  KeyValueFutureRevisionError,
  KeyValueLeaseNotFoundError,
  KeyValueOutcomeUnknownError,
  KeyValueTooLargeError,
  KeyValueUnavailableError,
  type Revision,
} from '@mycelium/interface'
import { REVISION_BYTES_MAX } from '../constants.ts'
import type { OperationRefusal, PrimaryAnswer, PrimaryFailure } from '../core/model.ts'

/** @param revision - that the request named; 0n: none */
export function failureError(why: PrimaryFailure, revision: Revision): Error {
  switch (why.code) {
    case 'compacted':
      return new KeyValueCompactedError(revision, why.compactRevision)
    case 'future-revision':
      return new KeyValueFutureRevisionError(revision, why.revision)
    case 'lease-not-found':
      return new KeyValueLeaseNotFoundError(why.leaseId)
    case 'denied':
      return new KeyValueDeniedError(why.reason)
    case 'unknown':
      return new KeyValueOutcomeUnknownError('its leader was replaced')
    case 'not-leader':
    case 'busy':
    case 'refused':
      return new KeyValueUnavailableError(why.code)
  }
}

/** Why the state itself did not do it. */
export function refusalError(why: OperationRefusal): Error {
  switch (why.code) {
    case 'lease-not-found':
      return new KeyValueLeaseNotFoundError(why.leaseId)
    case 'lease-of-another':
      return new KeyValueDeniedError(`lease ${why.leaseId} is another node's`)
    case 'full':
      return new KeyValueFullError('its quota is reached')
    case 'too-large':
      // How much it would have been, nobody has counted to the end.
      return new KeyValueTooLargeError('transaction', REVISION_BYTES_MAX + 1, REVISION_BYTES_MAX)
    case 'leases-full':
      return new KeyValueFullError('there are as many leases as may be')
    case 'session-lost':
      return new KeyValueOutcomeUnknownError('the session is forgotten')
  }
}

/** Why it is not the answer that was hoped for. */
export function reasonOf(answer: PrimaryAnswer): string {
  if (answer.type !== 'failed') return `an answer to something else: ${answer.type}`
  return 'reason' in answer.why ? answer.why.reason : answer.why.code
}
