import { addAbortListener } from 'node:events'
import type { BulkChannel } from '@mycelium/interface'
import { DATA_BYTES_MAX, FRAME_HEADER_BYTES } from './constants.ts'
import type {
  MuxEffect,
  MuxFrame,
  MuxInput,
  MuxRole,
  MuxSend,
  ResetCode,
} from './core/mux-types.ts'
import { StreamMux } from './core/stream-mux.ts'
import { EndpointFullError, StreamRefusedError, StreamResetError } from './errors.ts'
import { FrameCarrier } from './frame-carrier.ts'
import { MuxStream, type StreamHost } from './mux-stream.ts'
import { GREETING } from './wire.ts'

export interface MuxConnectionInit {
  readonly role: MuxRole
  readonly streamsMax: number
  /** The peer has opened a stream: {@link MuxConnection.accept} or destroy it. */
  readonly onStream?: (stream: MuxStream, label?: string) => void
  /** Called with each part of written data that the channel no longer reads. */
  readonly onReleased?: (part: Uint8Array) => void
  /** The `readableHighWaterMark` of the streams. */
  readonly readAheadBytes?: number
  /** Called after each message with its frames. No message is read until the result settles. */
  readonly onFrames?: (frames: readonly MuxFrame[]) => Promise<void> | undefined
}

interface Entry {
  readonly stream: MuxStream
  /** The callback of the pending write or end. */
  onDrained: (() => void) | undefined
  /** The callback of a pending open. */
  onAccepted: (() => void) | undefined
}

const PRIORITIES = ['control', 'bulk'] as const

/** The I/O shell of the multiplexer. It provides streams over a channel until the channel ends. */
export class MuxConnection implements StreamHost {
  readonly channel: BulkChannel & { recycle?(bytes: Uint8Array): void }
  /** Settles, never rejects, when the channel has ended and all streams are destroyed. */
  readonly ended: Promise<void>
  readonly #mux: StreamMux
  readonly #carrier: FrameCarrier
  readonly #init: MuxConnectionInit
  readonly #entries = new Map<number, Entry>()
  readonly #ids = new WeakMap<MuxStream, number>()
  readonly #isSending = { control: false, bulk: false }
  #isClosed = false

  constructor(channel: BulkChannel, init: MuxConnectionInit) {
    this.channel = channel
    this.#init = init
    const dataBytesMax = Math.min(DATA_BYTES_MAX, channel.messageBytesMax - FRAME_HEADER_BYTES)
    this.#mux = new StreamMux({ ...init, dataBytesMax })
    const isOpener = init.role === 'opener'
    this.#carrier = new FrameCarrier(channel, {
      isOpener,
      onFailed: (error) => this.#fail(error),
      onReleased: init.onReleased,
    })
    if (isOpener) {
      // The first stream ID is reserved for the greeting.
      this.#mux.open()
      this.#mux.step({ type: 'release', id: GREETING.id, code: 'aborted' })
    }
    this.ended = this.#receive()
  }

  get streamCount(): number {
    return this.#entries.size
  }

  get isClosed(): boolean {
    return this.#isClosed
  }

  /**
   * Opens a stream and waits until the peer accepts it. Rejects with `ERR_ENDPOINTS_REFUSED`,
   * `ERR_ENDPOINTS_RESET` (the channel ended) or `ERR_ENDPOINTS_FULL`.
   */
  async open({
    signal,
    label,
  }: {
    readonly signal: AbortSignal
    readonly label?: string
  }): Promise<MuxStream> {
    signal.throwIfAborted()
    if (this.#isClosed) throw new StreamResetError(this.channel.remote)
    const id = this.#mux.open(label)
    if (id === undefined) {
      throw new EndpointFullError(`streams with ${this.channel.remote}`, this.#init.streamsMax)
    }
    const entry = this.#add(id)
    using _ = addAbortListener(signal, () => entry.stream.destroy(signal.reason as Error))
    return await new Promise<MuxStream>((resolve, reject) => {
      entry.onAccepted = (): void => resolve(entry.stream)
      entry.stream.once('error', reject)
      this.#send()
    })
  }

  /** Accepts a stream that the peer opened, so that data can flow. */
  accept(stream: MuxStream): void {
    const id = this.#ids.get(stream)
    if (id !== undefined) this.#step({ type: 'accept', id })
  }

  /** Resets all current streams, but keeps the channel. */
  resetStreams(cause: unknown): void {
    for (const { stream } of [...this.#entries.values()]) {
      stream.destroy(new StreamResetError(this.channel.remote, { cause }))
    }
  }

  /** Ends channel and streams at once. */
  abort(reason: Error): void {
    this.channel.abort(reason)
    this.#close(reason)
  }

  write(id: number, parts: readonly Uint8Array[], onDrained: () => void): void {
    this.#awaitDrain(id, onDrained)
    this.#step({ type: 'write', id, parts })
  }

  end(id: number, onDrained: () => void): void {
    this.#awaitDrain(id, onDrained)
    this.#step({ type: 'end', id })
  }

  consumed(id: number, bytes: number): void {
    this.#step({ type: 'consumed', id, bytes })
  }

  recycle(chunk: Uint8Array): void {
    this.channel.recycle?.(chunk)
  }

  release(id: number, code: ResetCode): void {
    this.#entries.delete(id)
    this.#step({ type: 'release', id, code })
  }

  #add(id: number): Entry {
    const stream = new MuxStream(this, id, this.#init.readAheadBytes)
    // Users watch for `close`. An error without a listener would crash the process.
    stream.on('error', () => {})
    const entry: Entry = { stream, onDrained: undefined, onAccepted: undefined }
    this.#entries.set(id, entry)
    this.#ids.set(stream, id)
    return entry
  }

  #awaitDrain(id: number, onDrained: () => void): void {
    const entry = this.#entries.get(id)
    if (entry !== undefined) entry.onDrained = onDrained
  }

  #step(input: MuxInput): void {
    if (this.#isClosed) return
    for (const effect of this.#mux.step(input)) this.#execute(effect)
    this.#send()
  }

  #execute(effect: MuxEffect): void {
    if (effect.type === 'opened') {
      const { stream } = this.#add(effect.id)
      this.#init.onStream?.(stream, effect.label)
      return
    }
    const entry = this.#entries.get(effect.id)
    if (entry === undefined) return
    const { stream, onAccepted } = entry
    switch (effect.type) {
      case 'accepted':
        entry.onAccepted = undefined
        onAccepted?.()
        break
      case 'data':
        stream.deliver(effect.parts)
        break
      case 'ended':
        stream.deliverEnd()
        break
      case 'reset': {
        const { remote } = this.channel
        const isRefused = onAccepted !== undefined
        stream.destroy(
          isRefused ? new StreamRefusedError(remote, effect.code) : new StreamResetError(remote),
        )
        break
      }
    }
  }

  #send(): void {
    for (const priority of PRIORITIES) {
      const first = this.#isSending[priority] ? undefined : this.#mux.next(priority)
      if (first !== undefined) void this.#sendAll(priority, first)
    }
  }

  /** Sends one frame at a time per class, so that the backlog stays in the bounded streams. */
  async #sendAll(priority: 'control' | 'bulk', first: MuxSend): Promise<void> {
    this.#isSending[priority] = true
    let send: MuxSend | undefined = first
    for (; send !== undefined && !this.#isClosed; send = this.#mux.next(priority)) {
      await this.#carrier.send(send.frame, priority)
      if (send.isDrained) this.#drained(send.frame.id)
    }
    this.#isSending[priority] = false
  }

  #drained(id: number): void {
    const entry = this.#entries.get(id)
    const onDrained = entry?.onDrained
    if (entry === undefined || onDrained === undefined) return
    entry.onDrained = undefined
    onDrained()
  }

  async #receive(): Promise<void> {
    try {
      for await (const { bytes } of this.channel.receive({ mayDelayAcknowledgments: true })) {
        const frames = this.#take(bytes)
        if (frames === undefined) return
        const delay = this.#init.onFrames?.(frames)
        if (delay !== undefined) await delay
      }
      this.#close(undefined)
    } catch (error) {
      this.#fail(error)
    }
  }

  /**
   * Handles a message, and returns its frames. On a protocol violation it aborts the channel and
   * returns nothing. Leaving the receive loop first would close the channel gracefully instead.
   */
  #take(bytes: Uint8Array): readonly MuxFrame[] | undefined {
    try {
      const frames = this.#carrier.read(bytes)
      for (const frame of frames) this.#step({ type: 'frame', frame })
      return frames
    } catch (error) {
      this.#fail(error)
      return undefined
    }
  }

  #fail(error: unknown): void {
    this.channel.abort(error as Error)
    this.#close(error)
  }

  #close(cause: unknown): void {
    if (this.#isClosed) return
    this.#isClosed = true
    this.resetStreams(cause)
    this.#entries.clear()
  }
}
