import { UsageError } from '@mycelium/component'
import { parsePlaceUrl, type PlaceAddress } from '@mycelium/places'
import { BRIDGE_SCHEME } from '../constants.ts'

/** A backup store that the other side of a bridge exports under `name`. */
export interface BridgeAddress {
  readonly kind: 'bridge'
  readonly url: string
  readonly bridge: string
  readonly name: string
}

/** @throws {UsageError} if the text is not of the form `bridge:BRIDGE/EXPORT` */
export function bridgeAddressOf(url: string): BridgeAddress {
  const [, bridge, name] = /^bridge:([a-z0-9-]{1,63})\/([a-z0-9-]{1,63})$/.exec(url) ?? []
  if (bridge !== undefined && name !== undefined) return { kind: 'bridge', url, bridge, name }
  throw new UsageError('the url must be bridge:BRIDGE/EXPORT, such as bridge:parents/backups')
}

/**
 * Parses the URL of a target.
 * @throws {UsageError} which does not quote the text, since that may hold a password
 */
export function addressOf(text: string): PlaceAddress | BridgeAddress {
  if (text.startsWith(BRIDGE_SCHEME)) return bridgeAddressOf(text)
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
