import { KnownError, messageOf } from '@mycelium/interface/errors'

/** The API server responded with an error. */
export class KubernetesRefusedError extends KnownError<typeof KubernetesRefusedError> {
  static readonly kind = { name: 'KubernetesRefusedError', code: 'ERR_KUBERNETES_REFUSED' } as const
  /** The HTTP status. */
  readonly status: number

  constructor(status: number, message: string) {
    super(message)
    this.status = status
  }
}

/** No complete response arrived. It is unknown whether a write was applied. */
export class KubernetesUnreachableError extends KnownError<typeof KubernetesUnreachableError> {
  static readonly kind = {
    name: 'KubernetesUnreachableError',
    code: 'ERR_KUBERNETES_UNREACHABLE',
  } as const

  constructor(cause: unknown) {
    super(`the API server does not answer: ${messageOf(cause)}`, { cause })
  }
}

/** Returns the HTTP status of an error, if it is an API server's refusal. */
export function statusOf(error: unknown): number | undefined {
  return error instanceof KubernetesRefusedError ? error.status : undefined
}
