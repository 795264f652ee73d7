/** A minimal gRPC client that uses little CPU time. */
import { connect, type Socket } from 'node:net'
import { encodeRequest, findGrpcStatus } from './hpack.ts'
import {
  ACK,
  CONTINUATION,
  DATA,
  decodeSettings,
  encodeFrame,
  encodeSettings,
  encodeUint32,
  END_HEADERS,
  END_STREAM,
  type Frame,
  FRAME_BYTES_MAX,
  FrameReader,
  GOAWAY,
  HEADERS,
  PADDED,
  PING,
  PREFACE,
  PRIORITY,
  RST_STREAM,
  SETTING_ENABLE_PUSH,
  SETTING_HEADER_TABLE_SIZE,
  SETTING_INITIAL_WINDOW_SIZE,
  SETTING_MAX_CONCURRENT_STREAMS,
  SETTINGS,
  WINDOW_BYTES,
  WINDOW_UPDATE,
} from './http2-frames.ts'

/** Each message has a prefix: a compression flag byte and a big-endian length. */
const PREFIX_BYTES = 5
const REQUEST_BYTES_MAX = FRAME_BYTES_MAX - PREFIX_BYTES

/** The receive window for all pending responses. The default of 64 KiB would stall them. */
const RECEIVE_WINDOW_BYTES = 2 ** 20

/** The call timeout. It exceeds etcd's own request timeout, which is 7 s by default. */
const CALL_MS_MAX = 15_000
const SWEEP_MS = 1_000

/** Client streams have odd 31-bit ids. */
const STREAM_MAX = 2 ** 31 - 1

/** The RST_STREAM error code for a cancelled request. */
const CANCEL = 0x8

const EMPTY = Buffer.alloc(0)

/** A pending call. */
interface Call {
  readonly headers: Buffer
  readonly request: Buffer
  readonly deadlineMs: number
  readonly resolve: (reply: Uint8Array) => void
  readonly reject: (error: Error) => void
  reply: Buffer
}

/**
 * Makes concurrent unary gRPC calls (see its `PROTOCOL-HTTP2`) over one connection without TLS.
 * A broken channel does not reconnect.
 *
 * `@grpc/grpc-js` cannot generate the load: it needs as much CPU time as the three members of etcd
 * together, so etcd would seem half as fast as it is.
 *
 * | client         | its processor time: put, get | etcd's: put, get | puts/s | gets/s |
 * | -------------- | ---------------------------- | ---------------- | ------ | ------ |
 * | grpc-js 1.14.7 | 224 µs, 224 µs               | 258 µs, 178 µs   | 2,900  | 3,600  |
 * | this one       | 28 µs, 18 µs                 | 223 µs, 168 µs   | 5,300  | 8,300  |
 *
 * (etcd 3.4.23, Node 24, 2 shared processors, 64 callers; medians of 5 alternating runs of 4,000
 * calls after a warm-up; the same encoded messages, grpc-js without retries and channelz.) Over
 * plain `node:http2` a client still needs 3 to 4 times the processor time of this one, which
 * reaches three quarters of the rate of h2load, a client in C.
 */
export class GrpcChannel {
  readonly #authority: string
  readonly #socket: Socket
  readonly #reader = new FrameReader()
  readonly #headers = new Map<string, Buffer>()
  readonly #sweeper: NodeJS.Timeout
  /** The calls in flight by stream id, oldest first. */
  readonly #calls = new Map<number, Call>()
  /** The calls not sent yet. The number of callers bounds it. */
  readonly #waiting: Call[] = []
  #callsMax = Number.POSITIVE_INFINITY
  #nextStream = 1
  #sendWindow = WINDOW_BYTES
  #unreported = 0
  #outgoing: Buffer[] = []
  #isBroken = false

  /** @param endpoint - host and port */
  constructor(endpoint: string) {
    const [host, port] = endpoint.split(':')
    this.#authority = endpoint
    this.#socket = connect({ host: host ?? '', port: Number(port), noDelay: true })
    this.#socket.on('data', (chunk: Buffer) => this.#receive(chunk))
    this.#socket.on('error', (error) => this.#break(error.message))
    this.#socket.on('close', () => this.#break('the connection was closed'))
    this.#sweeper = setInterval(() => this.#sweep(), SWEEP_MS)
    this.#write(PREFACE)
    const without = [SETTING_HEADER_TABLE_SIZE, SETTING_ENABLE_PUSH]
    this.#send(SETTINGS, 0, encodeSettings(without.map((identifier) => [identifier, 0])))
    this.#send(WINDOW_UPDATE, 0, encodeUint32(RECEIVE_WINDOW_BYTES - WINDOW_BYTES))
  }

  get isBroken(): boolean {
    return this.#isBroken
  }

  /**
   * Makes a unary call. Rejects on a nonzero status or a broken connection.
   * @throws {RangeError} if `message` is longer than a frame
   */
  async call(path: string, message: Uint8Array): Promise<Uint8Array> {
    if (message.length > REQUEST_BYTES_MAX) {
      throw new RangeError(`message has ${message.length} bytes`)
    }
    if (this.#isBroken) throw new Error('the connection is broken')
    let headers = this.#headers.get(path)
    if (!headers) this.#headers.set(path, (headers = encodeRequest(this.#authority, path)))
    const request = Buffer.allocUnsafe(PREFIX_BYTES + message.length)
    request[0] = 0 // not compressed
    request.writeUInt32BE(message.length, 1)
    request.set(message, PREFIX_BYTES)
    const deadlineMs = performance.now() + CALL_MS_MAX
    return await new Promise((resolve, reject) => {
      this.#waiting.push({ headers, request, deadlineMs, resolve, reject, reply: EMPTY })
      this.#start()
    })
  }

  close(): void {
    this.#break('the channel was closed')
  }

  /** Sends waiting calls, within the server's limits. */
  #start(): void {
    for (let call = this.#waiting[0]; call; call = this.#waiting[0]) {
      if (this.#calls.size >= this.#callsMax || call.request.length > this.#sendWindow) return
      if (this.#nextStream > STREAM_MAX) return this.#break('no streams are left')
      this.#waiting.shift()
      const stream = this.#nextStream
      this.#nextStream += 2
      this.#sendWindow -= call.request.length
      this.#calls.set(stream, call)
      this.#send(HEADERS, stream, call.headers, END_HEADERS)
      this.#send(DATA, stream, call.request, END_STREAM)
    }
  }

  #receive(chunk: Buffer): void {
    try {
      this.#reader.read(chunk, (frame) => this.#take(frame))
    } catch (error) {
      this.#break(String(error))
    }
  }

  #take(frame: Frame): void {
    const { type, flags, stream, payload } = frame
    switch (type) {
      case DATA:
      case HEADERS:
        return this.#takeAnswer(frame)
      case RST_STREAM:
        return this.#settle(stream, `stream reset (${payload.readUInt32BE()})`)
      case SETTINGS:
        return flags & ACK ? undefined : this.#takeSettings(payload)
      case PING:
        return flags & ACK ? undefined : this.#send(PING, 0, payload, ACK)
      case GOAWAY:
        return this.#break('the server closes the connection')
      case WINDOW_UPDATE:
        // Stream windows are ignored, because each request fits the initial window.
        if (stream === 0) this.#sendWindow += payload.readUInt32BE()
        return this.#start()
      case CONTINUATION:
        throw new RangeError('frame continues headers')
    }
  }

  #takeSettings(payload: Buffer): void {
    for (const [identifier, value] of decodeSettings(payload)) {
      if (identifier === SETTING_MAX_CONCURRENT_STREAMS) this.#callsMax = value
      if (identifier === SETTING_INITIAL_WINDOW_SIZE && value < FRAME_BYTES_MAX) {
        throw new RangeError(`the window of a stream has ${value} bytes`)
      }
    }
    this.#send(SETTINGS, 0, EMPTY, ACK)
    this.#start()
  }

  #takeAnswer({ type, flags, stream, payload }: Frame): void {
    if (flags & (PADDED | PRIORITY)) throw new RangeError(`frame has flags ${flags}`)
    if (type === DATA) this.#reportReceived(payload.length)
    const call = this.#calls.get(stream)
    if (!call) return // the call has timed out
    if (type === DATA) {
      call.reply = call.reply.length === 0 ? payload : Buffer.concat([call.reply, payload])
      if (call.reply.length > WINDOW_BYTES) throw new RangeError('a reply exceeds its window')
    }
    if (!(flags & END_STREAM)) return
    if (type === DATA || !(flags & END_HEADERS)) throw new RangeError('trailers are missing')
    const status = findGrpcStatus(payload)
    this.#settle(stream, status === '0' ? undefined : `gRPC status ${status ?? 'missing'}`)
  }

  /** @param fault - the error, or undefined if the reply is complete */
  #settle(stream: number, fault: string | undefined): void {
    const call = this.#calls.get(stream)
    if (!call) return
    this.#calls.delete(stream)
    const { reply } = call
    if (fault !== undefined) call.reject(new Error(fault))
    else if (reply.length >= PREFIX_BYTES && reply.readUInt32BE(1) === reply.length - PREFIX_BYTES)
      call.resolve(reply.subarray(PREFIX_BYTES))
    else call.reject(new Error('the reply is cut off'))
    this.#start()
  }

  #reportReceived(bytes: number): void {
    this.#unreported += bytes
    if (this.#unreported < RECEIVE_WINDOW_BYTES / 2) return
    this.#send(WINDOW_UPDATE, 0, encodeUint32(this.#unreported))
    this.#unreported = 0
  }

  #sweep(): void {
    const nowMs = performance.now()
    const fault = `no answer within ${CALL_MS_MAX} ms`
    while ((this.#waiting[0]?.deadlineMs ?? Number.POSITIVE_INFINITY) < nowMs) {
      this.#waiting.shift()?.reject(new Error(fault))
    }
    for (const [stream, { deadlineMs }] of this.#calls) {
      if (deadlineMs > nowMs) return
      this.#send(RST_STREAM, stream, encodeUint32(CANCEL))
      this.#settle(stream, fault)
    }
  }

  #break(reason: string): void {
    if (this.#isBroken) return
    this.#isBroken = true
    clearInterval(this.#sweeper)
    this.#socket.destroy()
    for (const { reject } of [...this.#calls.values(), ...this.#waiting]) reject(new Error(reason))
    this.#calls.clear()
    this.#waiting.length = 0
  }

  #send(type: number, stream: number, payload: Buffer, flags = 0): void {
    this.#write(encodeFrame({ type, flags, stream, payload }))
  }

  /** Batches everything sent in one event loop turn into one write. */
  #write(bytes: Buffer): void {
    this.#outgoing.push(bytes)
    if (this.#outgoing.length > 1) return
    process.nextTick(() => {
      if (!this.#isBroken) this.#socket.write(Buffer.concat(this.#outgoing))
      this.#outgoing = []
    })
  }
}
