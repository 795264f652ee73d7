import { KnownError, messageOf } from '@mycelium/interface/errors'

/** By their numbers (gRPC, "Status codes and their use"). */
export const STATUSES = [
  'OK',
  'CANCELLED',
  'UNKNOWN',
  'INVALID_ARGUMENT',
  'DEADLINE_EXCEEDED',
  'NOT_FOUND',
  'ALREADY_EXISTS',
  'PERMISSION_DENIED',
  'RESOURCE_EXHAUSTED',
  'FAILED_PRECONDITION',
  'ABORTED',
  'OUT_OF_RANGE',
  'UNIMPLEMENTED',
  'INTERNAL',
  'UNAVAILABLE',
  'DATA_LOSS',
  'UNAUTHENTICATED',
] as const

export type Status = (typeof STATUSES)[number]

/** A method throws it to end its call with this status and message. */
export class GrpcError extends KnownError<typeof GrpcError> {
  static readonly kind = { name: 'GrpcError', code: 'ERR_GRPC_STATUS' } as const
  readonly status: Status

  constructor(status: Status, message: string, options?: ErrorOptions) {
    super(message, options)
    this.status = status
  }

  /** What was thrown, as a caller is told: all that is no `GrpcError` is `UNKNOWN`. */
  static of(cause: unknown): GrpcError {
    if (cause instanceof GrpcError) return cause
    const message = messageOf(cause)
    return new GrpcError('UNKNOWN', message, { cause })
  }
}

export function malformed(why: string): GrpcError {
  return new GrpcError('INVALID_ARGUMENT', `the message cannot be read: ${why}`)
}
