/** Converts the failures that replicas report into the errors of the key-value contract. */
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
import type {
  Operation,
  OperationRefusal,
  PrimaryAnswer,
  PrimaryFailure,
} from '../core/protocol/model.ts'
import { CounterError } from '../errors.ts'

/** @param revision - the revision that the request named, or 0n for none */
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

/** Converts a refusal by the state machine into an error. */
export function refusalError(why: OperationRefusal, operation: Operation): Error {
  switch (why.code) {
    case 'lease-not-found':
      return new KeyValueLeaseNotFoundError(why.leaseId)
    case 'lease-of-another':
      return new KeyValueDeniedError(`lease ${why.leaseId} belongs to another node`)
    case 'full':
      return new KeyValueFullError('its quota is reached')
    case 'too-large':
      return tooManyChanges()
    case 'not-integer':
    case 'overflow':
      return new CounterError(operation.type === 'increment' ? operation.key : '', why.code)
    case 'leases-full':
      return new KeyValueFullError('the limit of leases is reached')
    case 'session-lost':
      return new KeyValueOutcomeUnknownError('the client session was evicted')
  }
}

/** @param members - the leader's answer to a request for the members, which has the quota */
export function storeFullError(members: PrimaryAnswer | undefined): Error {
  const size = members?.type === 'members' ? ` of ${members.view.quotaBytes} bytes` : ''
  return new KeyValueFullError(`its quota${size} is reached: delete keys, or raise quotaBytes`)
}

function tooManyChanges(): Error {
  // The exact size is unknown, because counting stopped at the limit.
  const error = new KeyValueTooLargeError('transaction', REVISION_BYTES_MAX + 1, REVISION_BYTES_MAX)
  error.message =
    `too large: a transaction changes, and a lease holds, at most ${REVISION_BYTES_MAX} bytes, ` +
    'or about 20,000 keys: delete a larger range in pages, as deletePrefix of a store does'
  return error
}

/** Describes why a response is not the expected one. */
export function reasonOf(answer: PrimaryAnswer): string {
  if (answer.type !== 'failed') return `unexpected response: ${answer.type}`
  return 'reason' in answer.why ? answer.why.reason : answer.why.code
}
