import { KnownError } from '@mycelium/interface/errors'

/** A provider, its credentials or an order was refused. The message has no secrets. */
export class AcmeError extends KnownError<typeof AcmeError> {
  static readonly kind = { name: 'AcmeError', code: 'ERR_HTTPS_ACME' } as const
}
