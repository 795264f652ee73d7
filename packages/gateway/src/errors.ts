import { KnownError } from '@mycelium/interface/errors'

/** A host or a gateway sent what none of this version sends; the channel is given up. */
export class GatewayMessageError extends KnownError<typeof GatewayMessageError> {
  static readonly kind = { name: 'GatewayMessageError', code: 'ERR_GATEWAY_MESSAGE' } as const
}

/** No such VM has a port at this gateway. */
export class NoPortError extends KnownError<typeof NoPortError> {
  static readonly kind = { name: 'NoPortError', code: 'ERR_GATEWAY_NO_PORT' } as const

  constructor(vm: string, options?: ErrorOptions) {
    super(`${vm} has no port at this gateway`, options)
  }
}

/** The native part could not be loaded; `cause` holds what the loader said. */
export class AddonMissingError extends KnownError<typeof AddonMissingError> {
  static readonly kind = { name: 'AddonMissingError', code: 'ERR_GATEWAY_NO_ADDON' } as const

  constructor(path: string, options?: ErrorOptions) {
    super(`no native addon at ${path}`, options)
  }
}

/** The system gives no TAP interface. */
export class TapError extends KnownError<typeof TapError> {
  static readonly kind = { name: 'TapError', code: 'ERR_GATEWAY_TAP' } as const
  /** What the system says. */
  readonly reason: string
  /** What to do about it. */
  readonly fix: string

  constructor(
    fields: { readonly name: string; readonly reason: string; readonly fix: string },
    options?: ErrorOptions,
  ) {
    super(`no interface ${fields.name}: ${fields.reason}. To do: ${fields.fix}`, options)
    this.reason = fields.reason
    this.fix = fields.fix
  }
}

/** There is no passt(1) here. */
export class PasstMissingError extends KnownError<typeof PasstMissingError> {
  static readonly kind = { name: 'PasstMissingError', code: 'ERR_GATEWAY_NO_PASST' } as const

  constructor(options?: ErrorOptions) {
    super('passt is not installed. To do: sudo apt-get install passt', options)
  }
}
