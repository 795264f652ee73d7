/**
 * The connection between a node and the edge. Each message has a type of one byte and a length of
 * three. It carries Ethernet frames, control messages in JSON, or the number of bytes received.
 */
import type { Duplex } from 'node:stream'
import { framesIn, readBatch } from '@mycelium/gateway'
import { type Clock, type RateLimit, TokenBucket } from '@mycelium/interface'
import { FrameSplitter } from '@mycelium/interface/bytes'
import { errorOf } from '@mycelium/interface/errors'
import type { ZodType } from 'zod'
import { SendWindow, WINDOW_BYTES_MAX } from '../../core/send-window.ts'

const [FRAMES, CONTROL, ACKNOWLEDGMENT] = [1, 2, 3]
const HEADER_BYTES = 4
const FRAME_PREFIX_BYTES = 4
const TOTAL_BYTES = 6
/** The longest message, which holds a full roster. */
export const MESSAGE_BYTES_MAX: number = 512 * 1024
/** The budget of control messages. Checking a roster of 225 kB takes up to 0.1 s of CPU time. */
export const CONTROL_LIMIT: RateLimit = {
  bytesPerSecond: 65_536,
  burstBytes: 4 * MESSAGE_BYTES_MAX,
}
/** What a control message costs in addition to its bytes. */
const CONTROL_OVERHEAD_BYTES = 512
/** The size at which frames begin a new message. */
const BATCH_BYTES = 32 * 1024
/** How often each end sends something. It also keeps the mapping of a home's router alive. */
const HEARTBEAT_MS = 2_000
/** A connection ends after this many heartbeats without a byte from the peer. */
export const SILENT_HEARTBEATS_MAX = 4

export interface TunnelDeps<Received> {
  readonly clock: Clock
  readonly schema: ZodType<Received>
  /** The budget of control messages, if it outlasts this connection. */
  readonly budget?: TokenBucket
  control(message: Received): void
  frames(frames: Iterable<Uint8Array>): void
  /** Is called at each heartbeat. */
  tick(): void
}

export class Tunnel<Sent extends object, Received> {
  /** Resolves to the reason when the connection has closed. */
  readonly ended: Promise<Error>
  readonly #deps: TunnelDeps<Received>
  readonly #socket: Duplex
  readonly #budget: TokenBucket
  readonly #window = new SendWindow()
  readonly #splitter = new FrameSplitter({ headerBytes: HEADER_BYTES, bodyBytesOf, isCopied: true })
  #receivedBytes = 0
  #silentHeartbeats = 0
  #cancelHeartbeat = (): void => {}

  constructor(deps: TunnelDeps<Received>, socket: Duplex) {
    this.#deps = deps
    this.#socket = socket
    this.#budget = deps.budget ?? new TokenBucket(CONTROL_LIMIT)
    let reason = new Error('the connection was closed')
    this.ended = new Promise((resolve) => {
      socket.on('error', (error) => (reason = error))
      socket.once('close', () => {
        this.#cancelHeartbeat()
        resolve(reason)
      })
      if (socket.closed) resolve(reason)
    })
    socket.once('end', () => socket.destroy())
    socket.on('data', (chunk: Buffer) => {
      try {
        this.#take(chunk)
      } catch (error) {
        this.close(errorOf(error))
      }
    })
    socket.resume()
    if (!socket.closed) this.#beatLater()
  }

  tell(message: Sent): void {
    this.#write(CONTROL, Buffer.from(JSON.stringify(message)))
  }

  /** Sends frames, and drops those for which the path has no room, as a router does. */
  send(frames: readonly Uint8Array[]): void {
    let [parts, bytes, { room }]: [Uint8Array[], number, SendWindow] = [[], 0, this.#window]
    for (const frame of frames) {
      if ((room -= FRAME_PREFIX_BYTES + frame.length) < 0) break
      parts.push(Uint8Array.of(0, 0, frame.length >> 8, frame.length), frame)
      if ((bytes += frame.length) < BATCH_BYTES) continue
      this.#write(FRAMES, ...parts)
      parts = []
      bytes = 0
    }
    if (parts.length > 0) this.#write(FRAMES, ...parts)
  }

  close(reason: Error): void {
    this.#socket.destroy(reason)
  }

  #write(type: number, ...parts: readonly Uint8Array[]): void {
    if (this.#socket.destroyed) return
    if (this.#socket.writableLength > 2 * WINDOW_BYTES_MAX)
      return this.close(new Error('the peer does not read'))
    const message = Buffer.concat([Uint8Array.of(type, 0, 0, 0), ...parts])
    message.writeUIntBE(message.length - HEADER_BYTES, 1, HEADER_BYTES - 1)
    if (type !== ACKNOWLEDGMENT) this.#window.sent(message.length, this.#deps.clock.now())
    this.#socket.write(message)
  }

  #take(chunk: Buffer): void {
    this.#silentHeartbeats = 0
    const before = this.#receivedBytes
    for (const body of this.#splitter.push(chunk)) {
      if (this.#socket.destroyed) break
      this.#handle(this.#splitter.header.getUint8(0), Buffer.from(body.buffer))
    }
    if (this.#receivedBytes > before) this.#acknowledge()
  }

  /** A type of a later version is ignored. */
  #handle(type: number, body: Buffer): void {
    const { clock, schema } = this.#deps
    if (type === ACKNOWLEDGMENT) {
      if (this.#window.acknowledged(body.readUIntBE(0, TOTAL_BYTES), clock.now())) return
      throw new RangeError('the peer has acknowledged what was not sent')
    }
    this.#receivedBytes += HEADER_BYTES + body.length
    if (type === FRAMES) this.#deps.frames(framesIn(readBatch(body).bytes))
    if (type !== CONTROL) return
    if (!this.#budget.take(CONTROL_OVERHEAD_BYTES + body.length, clock.now()))
      throw new RangeError('the peer sends too many control messages')
    // The error must not quote the peer, because it is shown to the owner.
    const { data } = schema.safeParse(parseJson(body))
    if (data === undefined) throw new RangeError('a control message is malformed')
    this.#deps.control(data)
  }

  #acknowledge(): void {
    const total = Buffer.alloc(TOTAL_BYTES)
    total.writeUIntBE(this.#receivedBytes, 0, TOTAL_BYTES)
    this.#write(ACKNOWLEDGMENT, total)
  }

  #beatLater(): void {
    const { clock } = this.#deps
    this.#cancelHeartbeat = clock.schedule(clock.now() + HEARTBEAT_MS, () => {
      if (++this.#silentHeartbeats > SILENT_HEARTBEATS_MAX)
        return this.close(new Error('the connection is silent'))
      this.#beatLater()
      this.#acknowledge()
      this.#deps.tick()
    })
  }
}

function bodyBytesOf(header: DataView): number {
  const length = header.getUint32(0) & 0xff_ffff
  if (length <= MESSAGE_BYTES_MAX) return length
  throw new RangeError(`a message has ${length} bytes`)
}

function parseJson(bytes: Buffer): unknown {
  try {
    return JSON.parse(bytes.toString())
  } catch {
    return undefined
  }
}
