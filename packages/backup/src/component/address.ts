import { UsageError } from '@mycelium/component'
import { parsePlaceUrl, type PlaceAddress } from '@mycelium/places'

/**
 * Parses the URL of a target.
 * @throws {UsageError} which does not quote the text, since that may hold a password
 */
export function addressOf(text: string): PlaceAddress {
  let address: PlaceAddress
  try {
    address = parsePlaceUrl(text)
  } catch (cause) {
    throw new UsageError(`the ${(cause as Error).message}`, { cause })
  }
  if (address.kind !== 'http') return address
  throw new UsageError(
    'HTTP is read-only. Use davs://HOST/DIRECTORY for WebDAV, or s3://BUCKET?endpoint=URL',
  )
}
