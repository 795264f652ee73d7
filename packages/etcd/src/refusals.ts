/** etcd's errors. Clients recognize them by their exact text, so never change it. */
import { GrpcError, type Status } from '@mycelium/grpc'

const REFUSALS = {
  compacted: ['OUT_OF_RANGE', 'mvcc: required revision has been compacted'],
  'future-revision': ['OUT_OF_RANGE', 'mvcc: required revision is a future revision'],
  full: ['RESOURCE_EXHAUSTED', 'mvcc: database space exceeded'],
  'leases-full': ['RESOURCE_EXHAUSTED', 'too many leases'],
  'key-not-found': ['INVALID_ARGUMENT', 'key not found'],
  'no-key': ['INVALID_ARGUMENT', 'key is not provided'],
  'value-given': ['INVALID_ARGUMENT', 'value is provided'],
  'lease-given': ['INVALID_ARGUMENT', 'lease is provided'],
  'too-many': ['INVALID_ARGUMENT', 'too many operations in txn request'],
  duplicate: ['INVALID_ARGUMENT', 'duplicate key given in txn request'],
  'too-large': ['INVALID_ARGUMENT', 'request is too large'],
  'lease-not-found': ['NOT_FOUND', 'requested lease not found'],
  'lease-exists': ['FAILED_PRECONDITION', 'lease already exists'],
  'ttl-too-large': ['OUT_OF_RANGE', 'too large lease TTL'],
  'no-auth': ['FAILED_PRECONDITION', 'authentication is not enabled'],
  'no-leader': ['UNAVAILABLE', 'no leader'],
  'timed-out': ['UNAVAILABLE', 'request timed out'],
} as const satisfies Record<string, readonly [Status, string]>

export function refusal(why: keyof typeof REFUSALS): GrpcError {
  const [status, words] = REFUSALS[why]
  return new GrpcError(status, `etcdserver: ${words}`)
}

/** Rethrows an error of the shared state as the gRPC error that an etcd client expects. */
export function rethrow(cause: unknown): never {
  const { code, message } = cause as NodeJS.ErrnoException
  if (code === 'ERR_KV_TOO_LARGE') throw refusal('too-large')
  if (code === 'ERR_KV_OUTCOME_UNKNOWN') throw refusal('timed-out')
  if (code === 'ERR_KV_DENIED') throw new GrpcError('PERMISSION_DENIED', message, { cause })
  throw new GrpcError(code?.startsWith('ERR_KV_') ? 'UNAVAILABLE' : 'INTERNAL', message, { cause })
}
