import { UsageError } from '@mycelium/component'
import { parsePlaceUrl, type PlaceAddress } from '@mycelium/places'

/**
 * Parses the URL of a store that can be a witness.
 * @throws {UsageError} which does not quote the text
 */
export function addressOf(text: string): PlaceAddress {
  const address = asUsage(() => parsePlaceUrl(text))
  if (address.kind !== 'http') return address
  throw new UsageError(
    'HTTP is read-only. Use davs://HOST/DIRECTORY for WebDAV, or s3://BUCKET?endpoint=URL',
  )
}

/** Turns the library's `RangeError` into a `UsageError`, because a user typed the argument. */
export function asUsage<T>(use: () => T): T {
  try {
    return use()
  } catch (cause) {
    throw cause instanceof RangeError ? new UsageError(`the ${cause.message}`, { cause }) : cause
  }
}
