import type { NodeId } from '@mycelium/interface'
import { KnownError } from '@mycelium/interface/errors'

/** The peer of a channel does not keep the protocol of streams; the channel is given up. */
export class StreamFrameError extends KnownError<typeof StreamFrameError> {
  static readonly kind = { name: 'StreamFrameError', code: 'ERR_ENDPOINTS_FRAME' } as const

  constructor(what: string, options?: ErrorOptions) {
    super(`malformed frame of a stream: ${what}`, options)
  }
}

/** What a refusal means, for people. */
const REFUSALS: Readonly<Record<string, string>> = {
  'unknown-service': 'it does not offer the service',
  'not-allowed': 'this node may not use the service',
  unreachable: 'its service takes no connections',
  busy: 'it has no room for another',
  aborted: 'it gave it up',
}

/** The instance does not take the stream; nothing was sent on. */
export class StreamRefusedError extends KnownError<typeof StreamRefusedError> {
  static readonly kind = { name: 'StreamRefusedError', code: 'ERR_ENDPOINTS_REFUSED' } as const
  readonly node: NodeId
  /** `unknown-service`, `not-allowed`, `unreachable`, `busy` or `aborted`. */
  readonly why: string
  /** The same for people. */
  readonly explanation: string

  constructor(node: NodeId, why: string, options?: ErrorOptions) {
    const explanation = REFUSALS[why] ?? why
    super(`${node} refuses a stream: ${explanation}`, options)
    this.node = node
    this.why = why
    this.explanation = explanation
  }
}

/** An open stream is over before its end: its other end or its channel gave it up. */
export class StreamResetError extends KnownError<typeof StreamResetError> {
  static readonly kind = { name: 'StreamResetError', code: 'ERR_ENDPOINTS_RESET' } as const
  readonly node: NodeId

  constructor(node: NodeId, options?: ErrorOptions) {
    super(`a stream with ${node} was reset`, options)
    this.node = node
  }
}

/** No healthy instance of the service is known, or none that was not tried. */
export class NoInstanceError extends KnownError<typeof NoInstanceError> {
  static readonly kind = { name: 'NoInstanceError', code: 'ERR_ENDPOINTS_NO_INSTANCE' } as const
  readonly service: string

  constructor(service: string, options?: ErrorOptions) {
    super(`no healthy instance of ${service}`, options)
    this.service = service
  }
}

/** An instance was not connected, or did not become healthy, in time. */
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

/** A bound is reached: streams of one channel, or clients that wait for an instance. */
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

/** The local address cannot be listened on. */
export class EndpointListenError extends KnownError<typeof EndpointListenError> {
  static readonly kind = { name: 'EndpointListenError', code: 'ERR_ENDPOINTS_LISTEN' } as const
  readonly address: string
  /** Somebody else has it. */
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
