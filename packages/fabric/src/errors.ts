import { KnownError } from '@mycelium/interface/errors'

/** No address can be listened on: each is in use (exit code 4), not local or not permitted. */
export class FabricListenError extends KnownError<typeof FabricListenError> {
  static readonly kind = { name: 'FabricListenError', code: 'ERR_FABRIC_LISTEN' } as const
  readonly addresses: readonly string[]
  /** True if an address is already in use. */
  readonly isInUse: boolean

  constructor(addresses: readonly string[], options?: ErrorOptions) {
    const text = options?.cause instanceof Error ? options.cause.message : ''
    super(`cannot listen on ${addresses.join(', ')}${text && `: ${reasonsIn(text)}`}`, options)
    this.addresses = addresses
    this.isInUse = text.includes('EADDRINUSE')
  }
}

/** Extracts the distinct reasons from libp2p's message, which has a stack trace per address. */
function reasonsIn(text: string): string {
  const lines = [...text.matchAll(/^ {2}\/\S+: (?:\w*Error: )?(.+)$/gm)].map(([, why = '']) => why)
  return lines.length > 0 ? [...new Set(lines)].join('; ') : text
}

/** The fabric was stopped and cannot be restarted. */
export class FabricStoppedError extends KnownError<typeof FabricStoppedError> {
  static readonly kind = { name: 'FabricStoppedError', code: 'ERR_FABRIC_STOPPED' } as const

  constructor(options?: ErrorOptions) {
    super('the fabric was stopped', options)
  }
}

/** A stream violated the framing protocol. It is reset, and its messages in flight are lost. */
export class FabricFrameError extends KnownError<typeof FabricFrameError> {
  static readonly kind = { name: 'FabricFrameError', code: 'ERR_FABRIC_FRAME' } as const

  constructor(why: string, options?: ErrorOptions) {
    super(`bad frame: ${why}`, options)
  }
}

/** A capability record is invalid. */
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
