import { CodedError } from '@mycelium/interface'

/** A port of the configuration cannot be listened on; the code is the system's. */
export class PortError extends CodedError {
  override get name(): string {
    return 'PortError'
  }
  readonly code: string

  constructor(key: string, cause: NodeJS.ErrnoException) {
    super(`${key}: ${cause.message}`, { cause })
    this.code = cause.code ?? 'ERR_NODE_FAILED'
  }
}
