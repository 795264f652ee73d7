/** The part of a snapshot that holds the extensions of a store. */
import type { ByteReader } from '@mycelium/raft/core'
import { type Extensions, QUOTA_BYTES_MAX } from '../protocol/extensions.ts'
import type { Chunks, ChunkWriter } from '../protocol/chunk-writer.ts'

/** The first byte of a snapshot with extensions. Until they are enabled, older releases read it. */
export const VERSION_WITH_EXTENSIONS = 3

/** The maximum size of such a snapshot. It is twice the quota, as leased keys appear twice. */
export const EXTENDED_SNAPSHOT_BYTES_MAX: number = 2 * QUOTA_BYTES_MAX

export interface ExtensionsImage extends Extensions {
  /** The expiry time of each current key in key order, or 0. It is empty if no key has a TTL. */
  readonly expiries: readonly number[]
}

/** The number of expiry times that are written between two checks for a full chunk. */
const EXPIRIES_AT_ONCE = 1_024

export function* writeExtensions(writer: ChunkWriter, image: ExtensionsImage): Chunks {
  const { timeMs, quotaBytes, expiries } = image
  writer.number(timeMs)
  writer.optional(quotaBytes, (bytes) => writer.number(bytes))
  writer.number(expiries.length)
  for (let at = 0; at < expiries.length; at += EXPIRIES_AT_ONCE) {
    for (const expiresAt of expiries.slice(at, at + EXPIRIES_AT_ONCE)) writer.number(expiresAt)
    yield* writer.takeChunk()
  }
}

export function readExtensions(reader: ByteReader): ExtensionsImage {
  return {
    timeMs: reader.number(),
    quotaBytes: reader.optional(() => reader.number(QUOTA_BYTES_MAX)),
    expiries: reader.list(EXTENDED_SNAPSHOT_BYTES_MAX, () => reader.number()),
  }
}
