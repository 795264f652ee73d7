import {
  BulkAbortedError,
  BulkRefusedError,
  BulkSessionLostError,
  BulkUnreachableError,
  type NodeId,
} from '@mycelium/interface'
import type { SessionEnd } from './core/session-types.ts'

/** Returns the error that users of a channel see, or `undefined` for a normal end. */
export function endErrorOf(
  end: SessionEnd,
  { remote, purpose }: { readonly remote: NodeId; readonly purpose: string },
  wasOpen: boolean,
  cause: Error | undefined,
): Error | undefined {
  switch (end.by) {
    case 'loss':
      if (!wasOpen) return new BulkUnreachableError(remote, end.why, cause && { cause })
      return new BulkSessionLostError(remote, purpose, end.why)
    case 'refusal':
      return new BulkRefusedError(remote, purpose, end.reason)
    case 'peer-abort':
      return new BulkAbortedError(remote, purpose)
    case 'local':
    case 'peer':
    case 'abort':
      return undefined
  }
}
