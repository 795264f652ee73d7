import type { Connection, Stream } from '@libp2p/interface'

/** A frame queued for one peer. */
export interface OutgoingFrame {
  readonly bytes: Uint8Array
  /** Whether it counts toward the queue limits. Responses do not: handler slots bound them. */
  readonly isCounted: boolean
  /** If this returns false when the frame's turn comes, the frame is not sent. */
  readonly isWanted?: () => boolean
  /** Called when the frame is written to the stream, after which it may arrive. */
  readonly onWritten?: (stream: Stream) => void
  /** Called if the frame will certainly not arrive. */
  readonly onDropped?: (why: string) => void
}

export interface OutboxDeps {
  /** Returns the peer's active connection. */
  readonly connection: () => Connection | undefined
  /** Opens a stream and agrees on the version. */
  readonly open: (connection: Connection) => Promise<Stream>
  /** Called when a stream breaks and its data may be lost, but not after a graceful close. */
  readonly onBroken: (stream: Stream) => void
  readonly now: () => number
}

export interface OutboxConfig {
  readonly queueBytesMax: number
  readonly queueMax: number
  readonly retryMs: number
}

/** The send queue for one peer. It writes frames in order to one stream, opened on demand. */
export class Outbox {
  readonly #deps: OutboxDeps
  readonly #config: OutboxConfig
  readonly #queue: OutgoingFrame[] = []
  #counted = 0
  #countedBytes = 0
  #stream: Stream | undefined
  #protocol: string | undefined
  /** The connection on which a stream is being opened. */
  #opening: Connection | undefined
  #isFull = false
  #retryAt = -Infinity
  #isClosed = false

  constructor(deps: OutboxDeps, config: OutboxConfig) {
    this.#deps = deps
    this.#config = config
  }

  /** The most recently negotiated protocol ID, which the next stream will also use. */
  get protocol(): string | undefined {
    return this.#protocol
  }

  /** True during the retry delay after a stream was refused. */
  get isHeldOff(): boolean {
    return this.#deps.now() < this.#retryAt
  }

  hasRoom(bytes: number): boolean {
    const { queueBytesMax, queueMax } = this.#config
    return this.#counted < queueMax && this.#countedBytes + bytes <= queueBytesMax
  }

  /** Queues a frame. The caller must have checked `hasRoom` for a counted one. */
  push(frame: OutgoingFrame): void {
    if (this.#isClosed) {
      frame.onDropped?.('not connected')
      return
    }
    this.#queue.push(frame)
    this.#count(frame, 1)
    this.#pump()
  }

  /** Switches to the new active connection. Data written to the old stream may still arrive. */
  move(): void {
    const stream = this.#stream
    this.#stream = undefined
    if (stream !== undefined) closeQuietly(stream)
    this.#pump()
  }

  /** Drops all frames, because the peer is down. */
  close(): void {
    this.#isClosed = true
    this.#dropAll('the connection ended')
    const stream = this.#stream
    this.#stream = undefined
    stream?.abort(new Error('the peer is down'))
  }

  #pump(): void {
    if (this.#isClosed || this.#queue.length === 0) return
    const stream = this.#stream
    if (stream === undefined) {
      const connection = this.#deps.connection()
      if (connection !== undefined && this.#opening !== connection) void this.#open(connection)
      return
    }
    while (!this.#isFull && stream === this.#stream) {
      const frame = this.#queue.shift()
      if (frame === undefined) return
      this.#count(frame, -1)
      if (frame.isWanted?.() !== false) this.#write(stream, frame)
    }
  }

  #write(stream: Stream, frame: OutgoingFrame): void {
    try {
      frame.onWritten?.(stream)
      // `send` returns false if it took the frame but accepts no more until `drain`.
      this.#isFull = !stream.send(frame.bytes)
    } catch (error) {
      // The stream is closed or broken, and its event may not have fired yet.
      this.#break(stream, error)
    }
  }

  /** Opens a stream on the connection. Never rejects. */
  async #open(connection: Connection): Promise<void> {
    this.#opening = connection
    try {
      const stream = await this.#deps.open(connection)
      if (this.#isClosed || this.#deps.connection() !== connection) {
        closeQuietly(stream)
      } else {
        this.#adopt(stream, connection)
      }
    } catch {
      const isUsed = this.#deps.connection() === connection
      if (isUsed && connection.status === 'open') this.#fail('the peer refused the stream')
    }
    if (this.#opening === connection) this.#opening = undefined
    this.#pump()
  }

  #adopt(stream: Stream, connection: Connection): void {
    this.#stream = stream
    this.#protocol = stream.protocol
    this.#isFull = false
    stream.addEventListener('drain', () => {
      if (this.#stream !== stream) return
      this.#isFull = false
      this.#pump()
    })
    stream.addEventListener('close', ({ error }) => {
      const isUsed = this.#stream === stream
      this.#break(stream, error)
      // After a microtask, the connection's status shows whether only the stream has ended.
      if (isUsed) queueMicrotask(() => this.#goOn(connection))
    })
  }

  #break(stream: Stream, error: unknown): void {
    const isUsed = this.#stream === stream
    if (isUsed) this.#stream = undefined
    if (!isUsed && error === undefined) return // closed gracefully by `move`
    this.#deps.onBroken(stream)
  }

  /** Continues after a stream ended. If its connection ended too, another or `close` follows. */
  #goOn(connection: Connection): void {
    if (this.#isClosed || this.#stream !== undefined) return
    const isRefused = this.#deps.connection() === connection && connection.status === 'open'
    if (isRefused) this.#fail('the stream broke')
    else this.#pump()
  }

  /** Drops the queue and delays the next attempt, so a refusing peer is not retried in a loop. */
  #fail(why: string): void {
    this.#retryAt = this.#deps.now() + this.#config.retryMs
    this.#dropAll(why)
  }

  #dropAll(why: string): void {
    for (const frame of this.#queue.splice(0)) {
      this.#count(frame, -1)
      frame.onDropped?.(why)
    }
  }

  #count({ bytes, isCounted }: OutgoingFrame, sign: 1 | -1): void {
    if (!isCounted) return
    this.#counted += sign
    this.#countedBytes += sign * bytes.length
  }
}

function closeQuietly(stream: Stream): void {
  stream.close().catch((error: unknown) => {
    stream.abort(error instanceof Error ? error : new Error('closed', { cause: error }))
  })
}
