import { KnownError } from '@mycelium/interface/errors'

/** A host or gateway sent a message that is invalid in this version. The channel is aborted. */
export class GatewayMessageError extends KnownError<typeof GatewayMessageError> {
  static readonly kind = { name: 'GatewayMessageError', code: 'ERR_GATEWAY_MESSAGE' } as const
}

/** This gateway does not serve the VM. */
export class NoPortError extends KnownError<typeof NoPortError> {
  static readonly kind = { name: 'NoPortError', code: 'ERR_GATEWAY_NO_PORT' } as const

  constructor(vm: string, options?: ErrorOptions) {
    super(`${vm} has no port at this gateway`, options)
  }
}

/** The native addon could not be loaded. `cause` holds the loader's error. */
export class AddonMissingError extends KnownError<typeof AddonMissingError> {
  static readonly kind = { name: 'AddonMissingError', code: 'ERR_GATEWAY_NO_ADDON' } as const

  constructor(path: string, options?: ErrorOptions) {
    super(`no native addon at ${path}`, options)
  }
}

/** A TAP interface could not be created, or was deleted. */
export class TapError extends KnownError<typeof TapError> {
  static readonly kind = { name: 'TapError', code: 'ERR_GATEWAY_TAP' } as const
  /** The system's error. */
  readonly reason: string
  /** What to do about it. */
  readonly fix: string

  constructor(
    fields: { readonly name: string; readonly reason: string; readonly fix: string },
    options?: ErrorOptions,
  ) {
    super(`TAP interface ${fields.name} is unavailable: ${fields.reason}`, {
      ...options,
      remedy: fields.fix,
    })
    this.reason = fields.reason
    this.fix = fields.fix
  }
}

/** passt(1) is not installed. */
export class PasstMissingError extends KnownError<typeof PasstMissingError> {
  static readonly kind = { name: 'PasstMissingError', code: 'ERR_GATEWAY_NO_PASST' } as const

  constructor(options?: ErrorOptions) {
    super('passt is not installed', { ...options, remedy: 'sudo apt-get install passt' })
  }
}
