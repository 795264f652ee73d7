/**
 * Repeats passt's FINs until the guest acknowledges them. Debian 12's passt repeats lost data, but
 * not a lost FIN, so a guest that reads a response to its end would wait forever.
 */
import type { MonotonicMs } from '@mycelium/interface'
import { readPacket, TCP, TCP_FLAGS_AT } from './packet.ts'
import { ACK, ahead, FIN, readSegment, RESET, SYN } from './tcp-segment.ts'

/** The delay before the first repetition, which then doubles (RFC 6298, section 2). */
export const FIN_REPEAT_MS = 1_000
/** The repetitions span a minute. */
const REPEATS_MAX = 6
/** The most FINs that are kept. Further ones are sent only once. */
const KEPT_MAX = 4_096

interface Fin {
  readonly frame: Uint8Array
  /** The acknowledgment that covers it. */
  readonly end: number
  repeats: number
  dueAt: MonotonicMs
}

export class PasstFins {
  readonly #unacknowledged = new Map<string, Fin>()

  /** True while {@link due} must be called a few times a second. */
  get isWaiting(): boolean {
    return this.#unacknowledged.size > 0
  }

  /** Notes a frame of passt, as the guest gets it. */
  toGuest(frame: Uint8Array, now: MonotonicMs): void {
    const packet = readPacket(frame)
    if (packet?.protocol !== TCP) return
    if (((frame[packet.bodyAt + TCP_FLAGS_AT] ?? 0) & (FIN | RESET)) === 0) return
    const segment = readSegment(packet)
    const key = `${packet.to.port} ${packet.from.address} ${packet.from.port}`
    this.#unacknowledged.delete(key)
    if (!segment || (segment.flags & RESET) !== 0 || this.#unacknowledged.size === KEPT_MAX) return
    const end = (segment.sequence + packet.frame.length - segment.dataAt + 1) >>> 0
    const dueAt = now + FIN_REPEAT_MS
    this.#unacknowledged.set(key, { frame: new Uint8Array(frame), end, repeats: 0, dueAt })
  }

  /** Notes a frame of the guest, as it was sent. */
  fromGuest(frame: Uint8Array): void {
    const packet = this.isWaiting ? readPacket(frame) : undefined
    const segment = packet?.protocol === TCP ? readSegment(packet) : undefined
    if (!packet || !segment) return
    const key = `${packet.from.port} ${packet.to.address} ${packet.to.port}`
    const { flags, ack } = segment
    const fin = this.#unacknowledged.get(key)
    const isAcknowledged = fin && (flags & ACK) !== 0 && ahead(ack, fin.end) >= 0
    if (isAcknowledged || (flags & (SYN | RESET)) !== 0) this.#unacknowledged.delete(key)
  }

  /** Returns the FINs that the guest gets again now. */
  due(now: MonotonicMs): Uint8Array[] {
    const frames: Uint8Array[] = []
    for (const [key, fin] of this.#unacknowledged) {
      if (now < fin.dueAt) continue
      frames.push(fin.frame)
      fin.dueAt = now + FIN_REPEAT_MS * 2 ** ++fin.repeats
      if (fin.repeats === REPEATS_MAX) this.#unacknowledged.delete(key)
    }
    return frames
  }
}
