/**
 * Serves DNS over TCP (RFC 7766) on frames, for responses that do not fit into a datagram.
 */
import { joinBytes } from '@mycelium/interface/bytes'
import { isOpening } from './firewall.ts'
import type { End } from './packet.ts'
import { Recent } from './recent.ts'
import {
  ACK,
  ahead,
  FIN,
  RESET,
  segmentFrame,
  SYN,
  synOptionsOf,
  type TcpSegment,
  uint16At,
  WINDOW_MAX,
} from './tcp-segment.ts'

/** At least so many connections are kept. Older ones are reset when they are used. */
const CONNECTIONS_KEPT = 64
/** The most bytes that wait in each direction: a message of the greatest size, and its length. */
const WAITING_BYTES_MAX = 0x1_0001
/** A segment of this size fits into every link of a guest or a VPN device. */
const SEGMENT_BYTES_MAX = 1_200
/** How often the same bytes are sent again. Resolvers have given up by then. */
export const RESENDS_MAX = 4
const PREFIX_BYTES = 2
const MAC_BYTES = 6

export interface DnsStream {
  readonly ends: { readonly from: End; readonly to: End }
  /** The start of each frame to the client. */
  readonly macs: readonly number[]
  readonly segmentBytes: number
  /** The next sequence number of each side, and the one at which the client's window ends. */
  expected: number
  next: number
  windowEnd: number
  heard: Uint8Array
  unsent: Uint8Array
  /** The sequence number that the client has acknowledged, and the data that was sent after it. */
  acknowledged: number
  unacknowledged: Uint8Array
  /** The calls of {@link DnsStreams.resend} since the client last acknowledged something. */
  waits: number
  /** The number of queries that have no response yet. */
  pending: number
  /** It is `closing` once the client has sent all, and `closed` once the server has. */
  state: 'open' | 'closing' | 'closed'
}

export interface StreamStep {
  /** The frames for the client, without length prefixes. */
  readonly frames: readonly Uint8Array[]
  /** Each query needs a call of {@link DnsStreams.answer}. */
  readonly queries?: readonly { readonly stream: DnsStream; readonly query: Uint8Array }[]
}

export class DnsStreams {
  readonly #streams = new Recent<string, DnsStream>(CONNECTIONS_KEPT)

  /** True while {@link resend} must be called about once a second. */
  get isWaiting(): boolean {
    return this.#streams.values().some(isWaiting)
  }

  /** Returns the frames that have not been acknowledged since the call before this one. */
  resend(): readonly Uint8Array[] {
    return this.#streams
      .values()
      .filter((stream) => isWaiting(stream) && stream.waits++ > 0)
      .flatMap(({ acknowledged, unacknowledged, state, ...stream }) =>
        // A copy that has sent nothing since then makes the same frames, and any FIN.
        flush({
          ...{ ...stream, acknowledged, unacknowledged: new Uint8Array() },
          ...{ next: acknowledged, unsent: unacknowledged },
          state: state === 'closed' ? 'closing' : 'open',
        }),
      )
  }

  /** Takes a segment for the server's port. It keeps no reference to the frame. */
  take(segment: TcpSegment): StreamStep {
    const { packet, flags, sequence, ack, window, dataAt } = segment
    const key = `${packet.from.address} ${packet.from.port} ${packet.to.address}`
    if (isOpening(packet)) {
      const stream = streamOf(segment)
      this.#streams.set(key, stream)
      return { frames: [emit(stream, SYN)] }
    }
    const stream = this.#streams.get(key)
    const data = packet.frame.subarray(dataAt)
    if (!stream || flags & RESET || stream.heard.length + data.length > WAITING_BYTES_MAX) {
      this.#streams.delete(key)
      return { frames: flags & RESET ? [] : [emit({ ...streamOf(segment), next: ack }, RESET)] }
    }
    stream.windowEnd = (ack + window) >>> 0
    const newly = ahead(ack, stream.acknowledged)
    if (newly > 0 && ahead(ack, stream.next) <= 0) {
      stream.unacknowledged = stream.unacknowledged.subarray(newly)
      stream.acknowledged = ack
      stream.waits = 0
    }
    if (data.length === 0 && !(flags & FIN)) return { frames: flush(stream) }
    if (sequence === stream.expected && stream.state === 'open') {
      stream.heard = joinBytes([stream.heard, data])
      stream.expected = (sequence + data.length + (flags & FIN)) >>> 0
      if (flags & FIN) stream.state = 'closing'
    }
    const queries = takeQueries(stream).map((query) => ({ stream, query }))
    return { frames: [emit(stream, 0), ...flush(stream)], queries }
  }

  /**
   * Returns the frames that carry a response.
   * @param response - undefined for a query that is dropped
   */
  answer(stream: DnsStream, response: Uint8Array | undefined): readonly Uint8Array[] {
    stream.pending--
    if (response && stream.unsent.length < WAITING_BYTES_MAX) {
      const prefix = Uint8Array.of(response.length >> 8, response.length)
      stream.unsent = joinBytes([stream.unsent, prefix, response])
    }
    return flush(stream)
  }
}

function streamOf(segment: TcpSegment): DnsStream {
  const { packet, sequence } = segment
  const { frame, from, to } = packet
  return {
    ends: { from: to, to: from },
    macs: [...frame.subarray(MAC_BYTES, 2 * MAC_BYTES), ...frame.subarray(0, MAC_BYTES)],
    // Linux has the same least size. A smaller one would multiply the frames of a response.
    segmentBytes: Math.min(Math.max(synOptionsOf(segment).mss, 48), SEGMENT_BYTES_MAX),
    // The client's number is random, so a repeated SYN gets the same answer, and no other does.
    ...{ expected: (sequence + 1) >>> 0, next: sequence, windowEnd: sequence },
    ...{ heard: new Uint8Array(), unsent: new Uint8Array(), pending: 0, state: 'open' },
    // The client repeats its SYN if the answer to it is lost.
    ...{ acknowledged: (sequence + 1) >>> 0, unacknowledged: new Uint8Array(), waits: 0 },
  }
}

function isWaiting({ next, acknowledged, waits }: DnsStream): boolean {
  return next !== acknowledged && waits <= RESENDS_MAX
}

/** Removes the complete messages from what has been heard. */
function takeQueries(stream: DnsStream): Uint8Array[] {
  const queries: Uint8Array[] = []
  for (;;) {
    const end = PREFIX_BYTES + uint16At(stream.heard, 0)
    if (stream.heard.length < end) return queries
    queries.push(stream.heard.subarray(PREFIX_BYTES, end))
    stream.heard = stream.heard.subarray(end)
    stream.pending++
  }
}

/** Sends what the client's window allows, and ends the stream after the last response. */
function flush(stream: DnsStream): Uint8Array[] {
  const { unsent, unacknowledged, segmentBytes } = stream
  const room = Math.min(ahead(stream.windowEnd, stream.next), WINDOW_MAX - unacknowledged.length)
  const data = unsent.subarray(0, Math.max(room, 0))
  const frames: Uint8Array[] = []
  for (let at = 0; at < data.length; at += segmentBytes)
    frames.push(emit(stream, 0, data.subarray(at, at + segmentBytes)))
  stream.unsent = unsent.subarray(data.length)
  if (data.length > 0) stream.unacknowledged = joinBytes([unacknowledged, data])
  if (stream.state !== 'closing' || stream.pending + stream.unsent.length > 0) return frames
  stream.state = 'closed'
  return [...frames, emit(stream, FIN)]
}

function emit(stream: DnsStream, flags: number, data: Uint8Array = new Uint8Array()): Uint8Array {
  const { ends, macs, next: sequence, expected: ack } = stream
  const frame = segmentFrame(ends, { flags: flags | ACK, sequence, ack, window: WINDOW_MAX, data })
  frame.set(macs)
  stream.next = (sequence + data.length + (flags & (SYN | FIN) ? 1 : 0)) >>> 0
  return frame
}
