import { KnownError } from '@mycelium/interface/errors'

/** The text is not a bridge's token, or it is damaged. The message never contains the token. */
export class BridgeTokenError extends KnownError<typeof BridgeTokenError> {
  static readonly kind = { name: 'BridgeTokenError', code: 'ERR_BRIDGE_TOKEN' } as const

  constructor(why: string, options?: ErrorOptions) {
    super(`the bridge token is not valid: ${why}`, options)
  }
}

/** The token has been used, has expired or was replaced. Ask the inviting side for a new one. */
export class BridgeInvitationError extends KnownError<typeof BridgeInvitationError> {
  static readonly kind = { name: 'BridgeInvitationError', code: 'ERR_BRIDGE_INVITATION' } as const

  constructor(why: string, options?: ErrorOptions) {
    super(`the invitation was not accepted: ${why}`, options)
  }
}

/** None of the addresses of the inviting side accepts a connection. The token stays valid. */
export class BridgeUnreachableError extends KnownError<typeof BridgeUnreachableError> {
  static readonly kind = { name: 'BridgeUnreachableError', code: 'ERR_BRIDGE_UNREACHABLE' } as const

  constructor(why: string, options?: ErrorOptions) {
    super(`the other side of the bridge cannot be reached: ${why}`, options)
  }
}

/** The bridge has no working connection to its other side. */
export class BridgeDownError extends KnownError<typeof BridgeDownError> {
  static readonly kind = { name: 'BridgeDownError', code: 'ERR_BRIDGE_DOWN' } as const

  constructor(why: string, options?: ErrorOptions) {
    super(`the bridge is down: ${why}`, options)
  }
}

/** The explanation of each reason for a refusal, for messages. */
const REFUSALS: Readonly<Record<string, string>> = {
  'unknown-service': 'the other side does not export it',
  'not-allowed': 'the other side shows only its name and health',
  unreachable: 'its service accepts no connections',
  busy: 'it has reached its limit of connections',
}

/**
 * The other side does not export the service, cannot reach it, or is at its limit of streams. No
 * data was forwarded.
 */
export class BridgeRefusedError extends KnownError<typeof BridgeRefusedError> {
  static readonly kind = { name: 'BridgeRefusedError', code: 'ERR_BRIDGE_REFUSED' } as const
  readonly service: string
  /** `unknown-service`, `not-allowed`, `unreachable`, `busy` or `aborted`. */
  readonly why: string

  constructor(service: string, why: string, options?: ErrorOptions) {
    super(`the connection to ${service} was refused: ${REFUSALS[why] ?? why}`, options)
    this.service = service
    this.why = why
  }
}

/** The other side violated the protocol, and its channel is ended. */
export class BridgeProtocolError extends KnownError<typeof BridgeProtocolError> {
  static readonly kind = { name: 'BridgeProtocolError', code: 'ERR_BRIDGE_PROTOCOL' } as const

  constructor(what: string, options?: ErrorOptions) {
    super(`the other side of the bridge sent ${what}`, options)
  }
}
