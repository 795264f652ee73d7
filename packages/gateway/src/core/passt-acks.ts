import { readPacket, TCP, TCP_FLAGS_AT } from './packet.ts'
import { ACK, HEADER_WORDS_AT, RESET, setWord, SYN } from './tcp-segment.ts'

/**
 * Sets the ACK flag, in place, on a segment of an open connection that lacks it.
 *
 * Debian 12's passt announces a changed window in a segment without flags. The connection tracking
 * of a guest does not translate that for its container, so the guest's own stack answers with a
 * reset. passt then drops the connection, and the container waits for ever.
 */
export function addMissingAck(frame: Uint8Array): void {
  const packet = readPacket(frame)
  if (packet?.protocol !== TCP) return
  const flags = frame[packet.bodyAt + TCP_FLAGS_AT]
  if (flags === undefined || (flags & (ACK | SYN | RESET)) !== 0) return
  const at = packet.bodyAt + HEADER_WORDS_AT
  setWord(frame, packet, at, ((frame[at] ?? 0) << 8) | flags | ACK)
}
