import { KnownError } from '@mycelium/interface/errors'

/** The key given to `kv get` does not exist. */
export class NoSuchKeyError extends KnownError<typeof NoSuchKeyError> {
  static readonly kind = { name: 'NoSuchKeyError', code: 'ERR_NODE_NO_SUCH_KEY' } as const
  readonly key: string

  constructor(key: string) {
    super(`there is no key ${key}`)
    this.key = key
  }
}
