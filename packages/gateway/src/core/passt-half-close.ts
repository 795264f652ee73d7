/**
 * Keeps a guest's FIN from an old passt until the server has responded.
 *
 * passt peeks at its socket, and removes data only when the guest has acknowledged it. Once Debian
 * 12's passt (2023-03-09) has the guest's FIN, `tcp_tap_handler` still counts acknowledgments but
 * removes nothing, so it sends the same bytes again under later sequence numbers.
 *
 * A server may wait for the FIN, so it is passed on when the server has been silent for a while.
 * From then on passt gets no newer acknowledgment. It then sends at most one more window, with the
 * right bytes, and resets the connection.
 */
import type { MonotonicMs } from '@mycelium/interface'
import { type Packet, readPacket, TCP } from './packet.ts'
import { Recent } from './recent.ts'
import {
  ACK,
  ACK_AT,
  ahead,
  FIN,
  HEADER_WORDS_AT,
  readSegment,
  RESET,
  segmentFrame,
  setWord,
  shiftNumber,
  SYN,
  type TcpSegment,
} from './tcp-segment.ts'

/** How long a server that owes a response, or has gone on with one, may be silent. */
export const RESPONSE_WAIT_MS = 5_000
/** The same after a response that the guest has read whole, as at the end of most connections. */
export const CLOSE_WAIT_MS = 200
/** The most FINs that are held. Further ones are passed on at once. */
export const HELD_MAX = 4_096
/** How many connections are remembered. One that was forgotten is not protected. */
const CONNECTIONS_KEPT = 16_384
/** The date of the earliest passt that is known to be right, which is Debian 13's. */
const RIGHT_SINCE = 20_250_503
const MACS_BYTES = 12

/**
 * Returns true if a passt needs this, given the output of `passt --version`. Debian 12's names no
 * version, and Debian 13's prints nothing into a pipe.
 */
export function corruptsAfterHalfClose(version: string): boolean {
  const [date] = /20\d\d_?\d\d_?\d\d/.exec(version) ?? []
  return date ? Number(date.replaceAll('_', '')) < RIGHT_SINCE : version.includes('unknown version')
}

/** A connection that the guest has opened. */
interface Connection {
  /** The guest's last acknowledgment and window that passt has got. */
  guestAck: number
  guestWindow: number
  /** passt's last acknowledgment, and the end of its data. Both are set by its SYN. */
  passtAck: number
  passtEnd: number
  isResponseDue: boolean
  hasServerClosed: boolean
  /** When the response last made progress, or the guest closed. */
  activeAt: MonotonicMs
  /** The guest's FIN: its sequence number, and the addresses of its frame. */
  fin?: Pick<Packet, 'from' | 'to'> & { readonly sequence: number; readonly macs: Uint8Array }
}

function segmentIn(frame: Uint8Array): TcpSegment | undefined {
  const packet = readPacket(frame)
  return packet?.protocol === TCP ? readSegment(packet) : undefined
}

const dataBytesOf = ({ packet, dataAt }: TcpSegment): number => packet.frame.length - dataAt

export class PasstHalfClose {
  readonly #connections = new Recent<string, Connection>(CONNECTIONS_KEPT)
  readonly #held = new Map<string, Connection>()

  /** True while {@link release} must be called a few times a second. */
  get isHolding(): boolean {
    return this.#held.size > 0
  }

  /** Returns what passt gets for a frame of the guest, if anything. */
  fromGuest(frame: Uint8Array, now: MonotonicMs): Uint8Array | undefined {
    const segment = segmentIn(frame)
    if (segment === undefined) return frame
    const { packet, flags, ack, window } = segment
    const key = `${packet.from.port} ${packet.to.address} ${packet.to.port}`
    if ((flags & (SYN | RESET)) !== 0) this.#forget(key)
    if ((flags & (SYN | ACK | RESET)) === SYN) {
      const numbers = { guestAck: 0, guestWindow: 0, passtAck: 0, passtEnd: 0, activeAt: now }
      this.#connections.set(key, { ...numbers, isResponseDue: false, hasServerClosed: false })
    }
    const connection = (flags & ACK) === 0 ? undefined : this.#find(key)
    if (connection === undefined) return frame
    if (connection.fin && !this.#held.has(key))
      return ack === connection.guestAck ? frame : undefined
    if (ack !== connection.guestAck || window !== connection.guestWindow) connection.activeAt = now
    connection.guestAck = ack
    connection.guestWindow = window
    if (dataBytesOf(segment) > 0) connection.isResponseDue = true
    if ((flags & FIN) === 0) return frame
    if (connection.fin === undefined) this.#hold(key, connection, segment, now)
    if (!this.#held.has(key)) return frame
    const copy = new Uint8Array(frame)
    const at = packet.bodyAt + HEADER_WORDS_AT
    setWord(copy, packet, at, ((copy[at] ?? 0) << 8) | (flags & ~FIN))
    return copy
  }

  /** Notes a frame of passt, and makes it acknowledge a FIN that is held, in place. */
  toGuest(frame: Uint8Array, now: MonotonicMs): void {
    const segment = segmentIn(frame)
    if (segment === undefined) return
    const { packet, flags, sequence, ack } = segment
    const key = `${packet.to.port} ${packet.from.address} ${packet.from.port}`
    const connection = this.#find(key)
    if (connection === undefined) return
    const isHeld = this.#held.has(key)
    if ((flags & RESET) !== 0 || ((flags & FIN) !== 0 && !isHeld)) return this.#forget(key)
    const end = sequence + dataBytesOf(segment)
    if ((flags & SYN) !== 0) connection.passtEnd = sequence + 1
    else if (ahead(end, connection.passtEnd) > 0) {
      connection.passtEnd = end
      connection.isResponseDue = isHeld
      connection.activeAt = now
    }
    connection.passtAck = ack
    connection.hasServerClosed ||= (flags & FIN) !== 0
    // Otherwise the guest would repeat its FIN, and give up during a long response.
    if (isHeld && ack === connection.fin?.sequence)
      shiftNumber(frame, packet, packet.bodyAt + ACK_AT, 1)
  }

  /** Returns the FINs that passt gets now. */
  release(now: MonotonicMs): Uint8Array[] {
    const frames: Uint8Array[] = []
    for (const [key, connection] of this.#held) {
      const { fin, guestAck: ack, guestWindow: window, hasServerClosed } = connection
      if (fin === undefined || ahead(connection.passtAck, fin.sequence) < 0) continue
      if (!hasServerClosed && !isServerSilent(connection, now)) continue
      const frame = segmentFrame(fin, { flags: FIN | ACK, sequence: fin.sequence, ack, window })
      frame.set(fin.macs)
      frames.push(frame)
      this.#held.delete(key)
      if (hasServerClosed) this.#connections.delete(key)
      else this.#connections.set(key, connection)
    }
    return frames
  }

  #hold(key: string, connection: Connection, segment: TcpSegment, now: MonotonicMs): void {
    const { from, to, frame } = segment.packet
    const sequence = (segment.sequence + dataBytesOf(segment)) >>> 0
    connection.fin = { from, to, sequence, macs: new Uint8Array(frame.subarray(0, MACS_BYTES)) }
    connection.activeAt = now
    connection.isResponseDue ||= ahead(connection.passtEnd, segment.ack) > 0
    if (this.#held.size < HELD_MAX) this.#held.set(key, connection)
  }

  #find(key: string): Connection | undefined {
    const connection = this.#held.get(key) ?? this.#connections.get(key)
    if (connection) this.#connections.set(key, connection)
    return connection
  }

  #forget(key: string): void {
    this.#held.delete(key)
    this.#connections.delete(key)
  }
}

/** Silence counts only while passt could send: the guest has all of its data, and room for more. */
function isServerSilent(connection: Connection, now: MonotonicMs): boolean {
  const { guestAck, guestWindow, passtEnd, activeAt, isResponseDue } = connection
  if (ahead(passtEnd, guestAck) > 0 || guestWindow === 0) return false
  return now >= activeAt + (isResponseDue ? RESPONSE_WAIT_MS : CLOSE_WAIT_MS)
}
