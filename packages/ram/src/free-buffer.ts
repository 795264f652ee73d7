import type { BulkChannel } from '@mycelium/interface'

type RecyclingChannel = BulkChannel & { recycle?(bytes: Uint8Array): void }

/**
 * Frees the buffer of `bytes` at once, if `bytes` covers all of it. `bytes` is then empty.
 *
 * Buffers left to the garbage collector trigger full collections. When a 192 MiB image was sent to
 * a standby (two CPUs under load), collections and allocation took 0.25 s of the 0.75 s of CPU time
 * at both ends together.
 */
export function freeBuffer(bytes: Uint8Array): void {
  const { buffer, byteLength } = bytes
  if (buffer instanceof ArrayBuffer && buffer.byteLength === byteLength) buffer.transfer(0)
}

/** The messages that an unpacker has made, which no channel would take back. */
export const unpackedMessages: WeakSet<Uint8Array> = new WeakSet()

/** Frees a received message, or returns it to the channel if that can reuse it. */
export function recycleBuffer(channel: RecyclingChannel | undefined, bytes: Uint8Array): void {
  if (channel?.recycle === undefined || unpackedMessages.has(bytes)) freeBuffer(bytes)
  else channel.recycle(bytes)
}
