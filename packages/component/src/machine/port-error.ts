import { CodedError } from '@mycelium/interface'

/** A configured port cannot be listened on. The code is that of the system error. */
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
