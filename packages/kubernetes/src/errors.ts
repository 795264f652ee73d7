import { KnownError, messageOf } from '@mycelium/interface/errors'

/** The API server answered with an error. */
export class KubernetesRefusedError extends KnownError<typeof KubernetesRefusedError> {
  static readonly kind = { name: 'KubernetesRefusedError', code: 'ERR_KUBERNETES_REFUSED' } as const
  /** Of HTTP. */
  readonly status: number

  constructor(status: number, message: string) {
    super(message)
    this.status = status
  }
}

/** No answer came, or no whole one. Whether a write was carried out is unknown. */
export class KubernetesUnreachableError extends KnownError<typeof KubernetesUnreachableError> {
  static readonly kind = {
    name: 'KubernetesUnreachableError',
    code: 'ERR_KUBERNETES_UNREACHABLE',
  } as const

  constructor(cause: unknown) {
    super(`the API server does not answer: ${messageOf(cause)}`, { cause })
  }
}

/** Of HTTP, if the API server has refused. */
export function statusOf(error: unknown): number | undefined {
  return error instanceof KubernetesRefusedError ? error.status : undefined
}
