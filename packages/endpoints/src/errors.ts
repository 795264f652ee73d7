import type { NodeId } from '@mycelium/interface'
import { KnownError } from '@mycelium/interface/errors'

/** The peer violated the stream protocol, and the channel is aborted. */
export class StreamFrameError extends KnownError<typeof StreamFrameError> {
  static readonly kind = { name: 'StreamFrameError', code: 'ERR_ENDPOINTS_FRAME' } as const

  constructor(what: string, options?: ErrorOptions) {
    super(`malformed frame of a stream: ${what}`, options)
  }
}

/** The explanation of each refusal code, for messages. */
const REFUSALS: Readonly<Record<string, string>> = {
  'unknown-service': 'it does not offer the service',
  'not-allowed': 'this node may not use the service',
  unreachable: 'its service accepts no connections',
  busy: 'it has too many streams',
  aborted: 'it aborted the stream',
}

/** The instance refused the stream. No data was forwarded. */
export class StreamRefusedError extends KnownError<typeof StreamRefusedError> {
  static readonly kind = { name: 'StreamRefusedError', code: 'ERR_ENDPOINTS_REFUSED' } as const
  readonly node: NodeId
  /** `unknown-service`, `not-allowed`, `unreachable`, `busy` or `aborted`. */
  readonly why: string
  /** The reason as readable text. */
  readonly explanation: string

  constructor(node: NodeId, why: string, options?: ErrorOptions) {
    const explanation = REFUSALS[why] ?? why
    super(`${node} refuses a stream: ${explanation}`, options)
    this.node = node
    this.why = why
    this.explanation = explanation
  }
}

/** An open stream was reset by its other end or by the loss of its channel. */
export class StreamResetError extends KnownError<typeof StreamResetError> {
  static readonly kind = { name: 'StreamResetError', code: 'ERR_ENDPOINTS_RESET' } as const
  readonly node: NodeId

  constructor(node: NodeId, options?: ErrorOptions) {
    super(`a stream with ${node} was reset`, options)
    this.node = node
  }
}

/** The service has no healthy instance that has not been tried. */
export class NoInstanceError extends KnownError<typeof NoInstanceError> {
  static readonly kind = { name: 'NoInstanceError', code: 'ERR_ENDPOINTS_NO_INSTANCE' } as const
  readonly service: string

  constructor(service: string, options?: ErrorOptions) {
    super(`no healthy instance of ${service}`, options)
    this.service = service
  }
}

/** No instance was connected, or became healthy, in time. */
export class InstanceTimeoutError extends KnownError<typeof InstanceTimeoutError> {
  static readonly kind = { name: 'InstanceTimeoutError', code: 'ERR_ENDPOINTS_TIMEOUT' } as const
  readonly service: string
  readonly timeoutMs: number

  constructor(service: string, timeoutMs: number, options?: ErrorOptions) {
    super(`no instance of ${service} within ${timeoutMs} ms`, options)
    this.service = service
    this.timeoutMs = timeoutMs
  }
}

/** The limit on streams per channel, or on waiting clients, was reached. */
export class EndpointFullError extends KnownError<typeof EndpointFullError> {
  static readonly kind = { name: 'EndpointFullError', code: 'ERR_ENDPOINTS_FULL' } as const
  readonly max: number

  constructor(what: string, max: number, options?: ErrorOptions) {
    super(`already ${max} ${what}`, options)
    this.max = max
  }
}

export interface ListenErrorOptions extends ErrorOptions {
  /** @default false */
  readonly isInUse?: boolean
}

/** The local address is in use (exit code 4), or cannot be listened on for another reason. */
export class EndpointListenError extends KnownError<typeof EndpointListenError> {
  static readonly kind = { name: 'EndpointListenError', code: 'ERR_ENDPOINTS_LISTEN' } as const
  readonly address: string
  /** True if the address is already in use. */
  readonly isInUse: boolean

  constructor(address: string, why: string, options: ListenErrorOptions = {}) {
    const { isInUse = false, ...rest } = options
    super(`cannot listen on ${address}: ${why}`, rest)
    this.address = address
    this.isInUse = isInUse
  }
}

/** The endpoint, or the serving end, was stopped. */
export class EndpointClosedError extends KnownError<typeof EndpointClosedError> {
  static readonly kind = { name: 'EndpointClosedError', code: 'ERR_ENDPOINTS_CLOSED' } as const

  constructor(what: string, options?: ErrorOptions) {
    super(`${what} is stopped`, options)
  }
}
