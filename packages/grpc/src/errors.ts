import { KnownError, messageOf } from '@mycelium/interface/errors'

/** The gRPC status names, indexed by code (gRPC, "Status codes and their use"). */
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

  /** Converts a thrown value to the error that the client sees. Other errors become `UNKNOWN`. */
  static of(cause: unknown): GrpcError {
    if (cause instanceof GrpcError) return cause
    const message = messageOf(cause)
    return new GrpcError('UNKNOWN', message, { cause })
  }
}

/** Returns the `INVALID_ARGUMENT` error for a message that cannot be decoded. */
export function malformed(why: string): GrpcError {
  return new GrpcError('INVALID_ARGUMENT', `the message cannot be read: ${why}`)
}
