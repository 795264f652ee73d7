import type { BulkChannel } from '@mycelium/interface'
import { freeBuffer } from '@mycelium/interface/bytes'

type RecyclingChannel = BulkChannel & { recycle?(bytes: Uint8Array): void }

/** The messages that an unpacker has made, which no channel would take back. */
export const unpackedMessages: WeakSet<Uint8Array> = new WeakSet()

/** Frees a received message, or returns it to the channel if that can reuse it. */
export function recycleBuffer(channel: RecyclingChannel | undefined, bytes: Uint8Array): void {
  if (channel?.recycle === undefined || unpackedMessages.has(bytes)) freeBuffer(bytes)
  else channel.recycle(bytes)
}
