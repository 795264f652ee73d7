/**
 * Multiplexes byte streams over one channel, without I/O. The channel delivers frames exactly once
 * and in order, except that credit frames overtake others.
 *
 * The channel's opener opens a stream, and the other end accepts it once the service is connected.
 * Each direction closes separately, and either end may reset the stream. Flow control is per
 * stream, so a slow reader blocks no other stream. Streams with data take turns, one frame each.
 */
import {
  RECEIVE_BYTES_MAX,
  REFUSALS_MAX,
  STREAM_ID_MAX,
  WINDOW_BYTES_FIRST,
  WINDOW_BYTES_MAX,
} from '../constants.ts'
import { StreamFrameError } from '../errors.ts'
import type { MuxEffect, MuxFrame, MuxInput, MuxRole, MuxSend, ResetCode } from './mux-types.ts'
import { ReceiveHalf, SendHalf } from './stream-halves.ts'

interface StreamState {
  readonly send: SendHalf
  readonly receive: ReceiveHalf
  /** The frame that must be sent before any data. */
  announcement: 'open' | 'accept' | undefined
  readonly label: string | undefined
  isAccepted: boolean
  /** True if the peer has reset the stream and forgotten it. */
  isGone: boolean
  /** The code of the reset still to be sent, after the stream was released here. */
  reset: ResetCode | undefined
}

export interface StreamMuxConfig {
  readonly role: MuxRole
  /** The maximum number of concurrent streams. */
  readonly streamsMax: number
  /** The maximum data per frame, in bytes. */
  readonly dataBytesMax: number
}

export class StreamMux {
  readonly #config: StreamMuxConfig
  readonly #streams = new Map<number, StreamState>()
  /** The highest stream ID so far. */
  #lastId = 0
  /** The sum of all streams' receive windows. */
  #windowBytes = 0
  /** Streams that may have something to send, in the order of their turns. */
  readonly #turns = new Set<number>()
  readonly #credits = new Map<number, number>()
  /** The streams to refuse because the limit was reached. */
  readonly #refusals = new Set<number>()

  constructor(config: StreamMuxConfig) {
    this.#config = config
  }

  /** Streams that are not released, or whose reset still has to go out. */
  get streamCount(): number {
    return this.#streams.size
  }

  /** Opens a stream and returns its ID, or `undefined` if the limit is reached. */
  open(label?: string): number | undefined {
    if (this.#streams.size >= this.#config.streamsMax || this.#lastId >= STREAM_ID_MAX) {
      return undefined
    }
    const id = this.#lastId + 1
    this.#create(id, 'open', label)
    this.#turns.add(id)
    return id
  }

  /**
   * Processes one input.
   * @throws {StreamFrameError} `ERR_ENDPOINTS_FRAME` if the peer violates the protocol, after which
   * no more input is allowed
   */
  step(input: MuxInput): readonly MuxEffect[] {
    if (input.type === 'frame') return this.#onFrame(input.frame)
    const stream = this.#streams.get(input.id)
    if (stream === undefined || stream.reset !== undefined) return []
    switch (input.type) {
      case 'accept':
        stream.announcement = 'accept'
        stream.isAccepted = true
        break
      case 'write':
        stream.send.write(input.parts)
        break
      case 'end':
        stream.send.end()
        break
      case 'consumed':
        stream.receive.consume(input.bytes)
        this.#grant(input.id, stream)
        return []
      case 'release':
        this.#release(input.id, stream, input.code)
        break
    }
    if (this.#streams.has(input.id)) this.#turns.add(input.id)
    return []
  }

  /** Returns the next frame of a class: `control` for credit, `bulk` for everything else. */
  next(priority: 'control' | 'bulk'): MuxSend | undefined {
    return priority === 'control' ? this.#nextCredit() : (this.#nextRefusal() ?? this.#nextTurn())
  }

  #create(id: number, announcement: 'open' | undefined, label?: string): void {
    this.#lastId = id
    this.#windowBytes += WINDOW_BYTES_FIRST
    this.#streams.set(id, {
      send: new SendHalf(id, this.#config.dataBytesMax),
      receive: new ReceiveHalf(id),
      announcement,
      label,
      isAccepted: false,
      isGone: false,
      reset: undefined,
    })
  }

  #forget(id: number, stream: StreamState): void {
    this.#windowBytes -= stream.receive.windowBytes
    this.#streams.delete(id)
    this.#turns.delete(id)
    this.#credits.delete(id)
  }

  #release(id: number, stream: StreamState, code: ResetCode): void {
    const hasEnded = stream.send.isEnded && stream.receive.isEnded
    // If `open` was not sent yet, the peer does not know the stream and needs no reset.
    if (hasEnded || stream.isGone || stream.announcement === 'open') this.#forget(id, stream)
    else stream.reset = code
  }

  #grant(id: number, stream: StreamState): void {
    const bytes = stream.receive.takeCredit()
    if (bytes > 0 && !stream.isGone) this.#credits.set(id, (this.#credits.get(id) ?? 0) + bytes)
  }

  #nextCredit(): MuxSend | undefined {
    for (const [id, bytes] of this.#credits) {
      this.#credits.delete(id)
      return { frame: { type: 'credit', id, bytes }, isDrained: false }
    }
    return undefined
  }

  #nextRefusal(): MuxSend | undefined {
    for (const id of this.#refusals) {
      this.#refusals.delete(id)
      return { frame: { type: 'reset', id, code: 'busy' }, isDrained: false }
    }
    return undefined
  }

  #nextTurn(): MuxSend | undefined {
    for (const id of this.#turns) {
      this.#turns.delete(id)
      const stream = this.#streams.get(id)
      const send = stream === undefined ? undefined : this.#nextOf(id, stream)
      if (send === undefined) continue
      if (this.#streams.get(id)?.send.hasNext) this.#turns.add(id) // at the back of the queue
      return send
    }
    return undefined
  }

  #nextOf(id: number, stream: StreamState): MuxSend | undefined {
    const { reset, announcement, label } = stream
    if (reset !== undefined) {
      this.#forget(id, stream)
      return { frame: { type: 'reset', id, code: reset }, isDrained: false }
    }
    if (announcement !== undefined) {
      stream.announcement = undefined
      return {
        frame: { type: announcement, id, ...(label !== undefined && { label }) },
        isDrained: false,
      }
    }
    return stream.isAccepted && !stream.isGone ? stream.send.next() : undefined
  }

  #onFrame(frame: MuxFrame): readonly MuxEffect[] {
    const { id } = frame
    if (frame.type === 'open') return this.#onOpen(frame)
    if (id > this.#lastId) throw new StreamFrameError(`${frame.type} of no stream, ${id}`)
    if (frame.type === 'reset') this.#refusals.delete(id)
    const stream = this.#streams.get(id)
    // Ignore frames sent before the peer saw our reset, and credit that outlived its stream.
    if (stream === undefined || stream.reset !== undefined || stream.isGone) return []
    if (stream.announcement === 'open') {
      throw new StreamFrameError(`${frame.type} of stream ${id}, which is not open`)
    }
    if (frame.type === 'accept') return this.#onAccept(id, stream)
    if (frame.type === 'reset') {
      stream.isGone = true
      return [{ type: 'reset', id, code: frame.code }]
    }
    if (!stream.isAccepted) {
      throw new StreamFrameError(`${frame.type} of stream ${id}, which is not accepted`)
    }
    switch (frame.type) {
      case 'data':
        return this.#onData(stream, frame)
      case 'end':
        stream.receive.end()
        return [{ type: 'ended', id }]
      case 'credit':
        stream.send.grant(frame.bytes)
        this.#turns.add(id)
        return []
    }
  }

  #onOpen(frame: MuxFrame & { readonly type: 'open' }): readonly MuxEffect[] {
    const { id } = frame
    if (this.#config.role !== 'acceptor' || id <= this.#lastId) {
      throw new StreamFrameError(`stream ${id} cannot be opened`)
    }
    if (this.#streams.size < this.#config.streamsMax) {
      this.#create(id, undefined)
      return [{ ...frame, type: 'opened' }]
    }
    this.#lastId = id
    this.#refusals.add(id)
    if (this.#refusals.size > REFUSALS_MAX) throw new StreamFrameError('too many streams')
    return []
  }

  #onAccept(id: number, stream: StreamState): readonly MuxEffect[] {
    if (this.#config.role !== 'opener' || stream.isAccepted) {
      throw new StreamFrameError(`stream ${id} cannot be accepted`)
    }
    stream.isAccepted = true
    this.#turns.add(id)
    return [{ type: 'accepted', id }]
  }

  #onData(
    stream: StreamState,
    { id, isStarved, parts }: MuxFrame & { readonly type: 'data' },
  ): readonly MuxEffect[] {
    const bytes = parts.reduce((sum, part) => sum + part.byteLength, 0)
    const { receive } = stream
    const wantsMore = receive.receive(bytes, isStarved) && receive.windowBytes < WINDOW_BYTES_MAX
    if (wantsMore && this.#windowBytes + receive.windowBytes <= RECEIVE_BYTES_MAX) {
      this.#windowBytes += receive.windowBytes
      receive.grow()
      this.#grant(id, stream)
    }
    return [{ type: 'data', id, parts }]
  }
}
