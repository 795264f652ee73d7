import { UsageError } from '@mycelium/component'
import { parsePlaceUrl, type PlaceAddress } from '@mycelium/places'

/** Of a place that can have a vote. @throws {UsageError} which does not repeat the text */
export function addressOf(text: string): PlaceAddress {
  const address = asUsage(() => parsePlaceUrl(text))
  if (address.kind !== 'http') return address
  throw new UsageError(
    'HTTP can only be read. WebDAV is davs://HOST/FOLDER, a bucket s3://BUCKET?endpoint=URL',
  )
}

/** What the library takes for a wrong argument, a person has typed. */
export function asUsage<T>(use: () => T): T {
  try {
    return use()
  } catch (cause) {
    throw cause instanceof RangeError ? new UsageError(`the ${cause.message}`, { cause }) : cause
  }
}
