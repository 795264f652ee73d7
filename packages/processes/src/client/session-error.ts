import { CONNECTIONS_MAX } from '../constants.ts'
import type { SessionEnd } from '../core/client-session.ts'
import { ProcessConflictError, ProcessNotFoundError, ProcessUnavailableError } from '../errors.ts'

/** Returns the error for a session with the named process that has ended. */
export function sessionError(name: string, reason: SessionEnd): Error {
  switch (reason) {
    case 'removed':
      return new ProcessNotFoundError(name)
    case 'exited':
      return new ProcessConflictError(`${name} has exited`)
    case 'no-socket':
      return new ProcessConflictError(`${name} was started without a listening socket`)
    case 'attached':
      return new ProcessConflictError(`another client is attached to ${name}`)
    case 'not-allowed':
      return new ProcessConflictError(`this node may not use the standard streams of ${name}`)
    case 'full':
      return new ProcessUnavailableError(
        `${name} has ${CONNECTIONS_MAX} connections, or waits for a snapshot`,
      )
    case 'no-answer':
      return new ProcessUnavailableError(`fewer than two replicas of ${name} answer`)
    case 'expired':
    case 'closed':
    case 'stopped':
      return new ProcessUnavailableError(`the connection to ${name} has ended`)
  }
}
