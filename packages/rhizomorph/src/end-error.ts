import {
  BulkAbortedError,
  BulkRefusedError,
  BulkSessionLostError,
  BulkUnreachableError,
  type NodeId,
} from '@mycelium/interface'
import type { SessionEnd } from './core/session-types.ts'

/** The error that users of a channel see; none when it ended as it should. */
export function endErrorOf(
  end: SessionEnd,
  { remote, purpose }: { readonly remote: NodeId; readonly purpose: string },
  wasOpen: boolean,
): Error | undefined {
  switch (end.by) {
    case 'loss':
      if (!wasOpen) return new BulkUnreachableError(remote, end.why)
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
