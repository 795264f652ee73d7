/** One end of a simulated TCP connection, which checks everything that it receives. */
import assert from 'node:assert/strict'
import type { End } from '../src/core/packet.ts'
import {
  ACK,
  ahead,
  encodeSynOptions,
  RESET,
  sackEdgesOf,
  type SegmentFields,
  segmentFrame,
  SYN,
  synOptionsOf,
  type TcpSegment,
} from '../src/core/tcp-segment.ts'

const SEGMENT_BYTES = 500
const WINDOW_BYTES = 16_384
/** The congestion window. After a timeout, only one segment is sent until it is acknowledged. */
const FLIGHT_BYTES = 4 * SEGMENT_BYTES

export interface TcpEndInit {
  readonly from: End
  readonly to: End
  readonly first: number
  readonly scale: number
  readonly sends: Buffer
  readonly expects: Buffer
  send(frame: Uint8Array): void
}

export class TcpEnd {
  readonly init: TcpEndInit
  state: 'connecting' | 'accepting' | 'established' | 'reset' = 'connecting'
  received = 0
  #peerFirst = 0
  #peerScale = 0
  #acknowledged = 0
  #sent = 0
  #hasMoved = false
  /** The starts and ends of the segments behind a gap. */
  readonly #early = new Map<number, number>()

  /** @param syn - makes it the server's end */
  constructor(init: TcpEndInit, syn?: TcpSegment) {
    this.init = init
    if (syn) this.#meet(syn, 'accepting')
    this.timeOut()
  }

  get isDone(): boolean {
    const { sends, expects } = this.init
    return this.received === expects.length && this.#acknowledged === sends.length
  }

  /** Retransmits, unless something was acknowledged since the last call. */
  timeOut(): void {
    const { first: sequence, scale, sends } = this.init
    const options = encodeSynOptions({ mss: SEGMENT_BYTES, scale, hasSack: true })
    if (this.state === 'connecting') this.#send({ flags: SYN, sequence, options })
    if (this.state === 'accepting') this.#send({ flags: SYN | ACK, sequence, options })
    if (this.state === 'established' && !this.#hasMoved && this.#acknowledged < sends.length)
      this.#sendData(this.#acknowledged)
    this.#hasMoved = false
  }

  take(segment: TcpSegment): void {
    const { flags, sequence, ack } = segment
    const at = ahead(sequence, this.#peerFirst + 1)
    const acknowledged = ahead(ack, this.init.first + 1)
    if (this.state === 'reset') return
    if (this.state === 'connecting') {
      if (flags !== (SYN | ACK) || acknowledged !== 0) return
      this.#meet(segment, 'established')
    } else if (flags & RESET) {
      if (at === this.received) this.state = 'reset'
      return
    } else if (flags & SYN) return this.state === 'accepting' ? this.timeOut() : this.#send({})
    else {
      if (at < 0 || at > this.received + WINDOW_BYTES) return
      if (acknowledged < 0 || acknowledged > this.#sent) return
      this.state = 'established'
      this.#hasMoved ||= acknowledged > this.#acknowledged
      this.#acknowledged = Math.max(this.#acknowledged, acknowledged)
      this.#read(segment, at)
    }
    while (this.#sent < Math.min(this.init.sends.length, this.#acknowledged + FLIGHT_BYTES))
      this.#sendData(this.#sent)
  }

  #meet(syn: TcpSegment, state: TcpEnd['state']): void {
    this.state = state
    this.#peerFirst = syn.sequence
    this.#peerScale = synOptionsOf(syn).scale ?? 0
  }

  #read(segment: TcpSegment, at: number): void {
    const frame = Buffer.from(segment.packet.frame)
    assert.equal(segment.window << this.#peerScale, WINDOW_BYTES, 'the window is wrong')
    for (const edgeAt of sackEdgesOf(segment)) {
      const edge = ahead(frame.readUInt32BE(edgeAt), this.init.first + 1)
      assert(edge >= 0 && edge <= this.#sent, 'a SACK block names bytes that were never sent')
    }
    const data = frame.subarray(segment.dataAt)
    if (data.length === 0) return
    assert(data.equals(this.init.expects.subarray(at, at + data.length)), 'the bytes are wrong')
    this.#early.set(at, at + data.length)
    for (const [start, end] of [...this.#early].sort(([one], [other]) => one - other)) {
      if (start > this.received) break
      this.received = Math.max(this.received, end)
      this.#early.delete(start)
    }
    const [block] = this.#early
    const edges = block?.flatMap((edge) =>
      [24, 16, 8, 0].map((bits) => (this.#peerFirst + 1 + edge) >>> bits),
    )
    // The block is at an odd offset, which is allowed and is the harder case for checksums.
    this.#send({ options: edges ? [1, 5, 10, ...edges, 1] : [] })
  }

  #sendData(at: number): void {
    const data = this.init.sends.subarray(at, at + SEGMENT_BYTES)
    this.#sent = Math.max(this.#sent, at + data.length)
    this.#send({ sequence: this.init.first + 1 + at, data })
  }

  #send(fields: Partial<SegmentFields>): void {
    const { first, scale } = this.init
    const numbers = { sequence: first + 1 + this.#sent, ack: this.#peerFirst + 1 + this.received }
    this.init.send(
      segmentFrame(this.init, { flags: ACK, ...numbers, window: WINDOW_BYTES >> scale, ...fields }),
    )
  }
}
