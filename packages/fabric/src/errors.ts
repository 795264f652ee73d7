import { KnownError } from '@mycelium/interface/errors'

/** None of the addresses can be listened on: in use, not of this machine, or not allowed. */
export class FabricListenError extends KnownError<typeof FabricListenError> {
  static readonly kind = { name: 'FabricListenError', code: 'ERR_FABRIC_LISTEN' } as const
  readonly addresses: readonly string[]
  /** Somebody else listens there. */
  readonly isInUse: boolean

  constructor(addresses: readonly string[], options?: ErrorOptions) {
    const text = options?.cause instanceof Error ? options.cause.message : ''
    super(`cannot listen on ${addresses.join(', ')}${text && `: ${reasonsIn(text)}`}`, options)
    this.addresses = addresses
    this.isInUse = text.includes('EADDRINUSE')
  }
}

/** libp2p gives a stack for each address; people need the first line of each, once. */
function reasonsIn(text: string): string {
  const lines = [...text.matchAll(/^ {2}\/\S+: (?:\w*Error: )?(.+)$/gm)].map(([, why = '']) => why)
  return lines.length > 0 ? [...new Set(lines)].join('; ') : text
}

/** The fabric was stopped; it has one life. */
export class FabricStoppedError extends KnownError<typeof FabricStoppedError> {
  static readonly kind = { name: 'FabricStoppedError', code: 'ERR_FABRIC_STOPPED' } as const

  constructor(options?: ErrorOptions) {
    super('the fabric was stopped', options)
  }
}

/** A stream of messages that breaks the rules: it is reset, what it carried is lost. */
export class FabricFrameError extends KnownError<typeof FabricFrameError> {
  static readonly kind = { name: 'FabricFrameError', code: 'ERR_FABRIC_FRAME' } as const

  constructor(why: string, options?: ErrorOptions) {
    super(`bad frame: ${why}`, options)
  }
}

/** A capability record that is not one. */
export class FabricCapabilitiesError extends KnownError<typeof FabricCapabilitiesError> {
  static readonly kind = {
    name: 'FabricCapabilitiesError',
    code: 'ERR_FABRIC_CAPABILITIES',
  } as const
  readonly field: string

  constructor(field: string, why: string, options?: ErrorOptions) {
    super(`capability record: ${field} ${why}`, options)
    this.field = field
  }
}
