import type { Clock, MessageTransport, NodeId, Random } from '@mycelium/interface'
import { Alarm } from '@mycelium/interface/system'
import { inChunks } from './core/chunking.ts'
import type { Message, MessageOf, RaftId } from './core/types.ts'
import {
  batchPrefix,
  encodeChunkHead,
  lengthPrefix,
  MESSAGE_OVERHEAD_BYTES,
  OVERHEAD_BYTES,
} from './peer-wire.ts'
import { encodeMessage } from './wire.ts'

/**
 * The maximum size of a chunk. Heartbeats share the connection and wait behind it, for 20 ms at 100
 * Mbit/s. Smaller chunks need more messages per snapshot.
 */
const CHUNK_BYTES_MAX: number = 256 * 1_024
/**
 * The maximum number of chunks in flight to one member. It allows 1 GB/s at a 1 ms round trip, and
 * 10 MB/s at 100 ms. More would fill a transport's queue (by default, four maximal messages).
 */
export const CHUNKS_IN_FLIGHT_MAX = 3
/** How long a chunked message may go without an acknowledgement before it is abandoned. */
export const CHUNK_TIMEOUT_MS = 10_000
/** The maximum bytes of appends queued behind a chunked message. More are dropped. */
export const WAITING_BYTES_MAX: number = 32 * 2 ** 20
/** The maximum number of snapshots sent at once. More are reported as lost and retried. */
export const SNAPSHOTS_SENDING_MAX = 4

/** Returns the transport address of a member: the `<node>` of `<node>/<disk>`. */
export function nodeOf(id: RaftId): NodeId {
  const slash = id.indexOf('/')
  return (slash < 0 ? id : id.slice(0, slash)) as NodeId
}

export interface PeerLinksDeps {
  readonly clock: Clock
  readonly random: Random
  readonly transport: MessageTransport
  readonly group: Uint8Array
  /** Called when a message to this member could not be sent completely. */
  onUnreachable(to: RaftId): void
  /** Called when a snapshot was delivered (`error` is `undefined`) or lost. */
  onSnapshot(to: RaftId, error: unknown): void
}

/** A message that is sent in chunks. */
interface ChunkedMessage {
  /** The length of a snapshot's message before its data, or 0 if this is not a snapshot. */
  readonly headLength: number
  readonly parts: Iterable<Uint8Array>
}

/** The messages to one member that are queued behind a chunked message. */
interface PeerQueue {
  readonly to: RaftId
  readonly waiting: (ChunkedMessage | Uint8Array)[]
  waitingBytes: number
  isSending: boolean
  /** Aborts the chunked message that is being sent. */
  abort: AbortController | undefined
}

/**
 * Sends messages to the other members. A turn's short messages are batched, and long ones are sent
 * as acknowledged chunks. Appends stay in order, because a follower rejects one that arrives early.
 * All other messages may overtake a long one.
 */
export class PeerLinks {
  readonly #deps: PeerLinksDeps
  readonly #prefix: Uint8Array
  readonly #queues = new Map<RaftId, PeerQueue>()
  readonly #running = new Set<Promise<void>>()
  #stream: number
  #snapshots = 0
  #isClosed = false

  constructor(deps: PeerLinksDeps) {
    this.#deps = deps
    this.#prefix = batchPrefix(deps.group)
    // Start at a random number, to avoid the stream ids of an earlier run.
    this.#stream = deps.random.below(2 ** 32)
  }

  /** Sends messages, best effort. */
  send(to: RaftId, messages: readonly Message[]): void {
    if (this.#isClosed) return
    const batch = this.#batch(to)
    for (const message of messages) {
      const bytes = encodeMessage(message)
      const queue = this.#queues.get(to)
      if (message.type === 'append' && queue?.isSending) this.#wait(queue, bytes)
      else if (!batch.add(bytes)) this.#wait(this.#queueOf(to), bytes)
    }
    batch.end()
  }

  /** Packs messages into as few transport messages as possible. */
  #batch(to: RaftId): { add(bytes: Uint8Array): boolean; end(): void } {
    const { transport } = this.#deps
    const room = transport.messageBytesMax - this.#prefix.byteLength
    let parts: Uint8Array[] = [this.#prefix]
    let length = 0
    const end = (): void => {
      if (parts.length === 1) return
      if (!transport.send(nodeOf(to), parts)) this.#deps.onUnreachable(to)
      parts = [this.#prefix]
      length = 0
    }
    const add = (bytes: Uint8Array): boolean => {
      const needed = bytes.byteLength + MESSAGE_OVERHEAD_BYTES
      if (needed > room) return false
      if (length + needed > room) end()
      parts.push(lengthPrefix(bytes.byteLength), bytes)
      length += needed
      return true
    }
    return { add, end }
  }

  /** Sends a snapshot. Its data is in `parts`, not in `message`. */
  sendSnapshot(message: MessageOf<'snapshot'>, parts: Iterable<Uint8Array>): void {
    const { to } = message
    const queue = this.#queueOf(to)
    const isOne = queue.waiting.some((one) => !(one instanceof Uint8Array))
    if (this.#isClosed) return this.#deps.onSnapshot(to, new Error('the member is stopping'))
    if (isOne || this.#snapshots >= SNAPSHOTS_SENDING_MAX) {
      return this.#deps.onSnapshot(to, new Error('too many snapshots are in flight'))
    }
    this.#snapshots++
    const head = encodeMessage(message)
    queue.waiting.push({ headLength: head.byteLength, parts: after(head, parts) })
    this.#pump(queue)
  }

  /** Aborts the chunked messages in flight, which are useless once leadership is lost. */
  cancel(): void {
    for (const queue of this.#queues.values()) queue.abort?.abort(new Error('not leader any more'))
  }

  /** Stops sending, and resolves when nothing is in flight. */
  async close(): Promise<void> {
    this.#isClosed = true
    this.cancel()
    // Queued messages are reported as lost before this resolves.
    await Promise.all(this.#running)
  }

  #queueOf(to: RaftId): PeerQueue {
    const known = this.#queues.get(to)
    if (known !== undefined) return known
    const queue = { to, waiting: [], waitingBytes: 0, isSending: false, abort: undefined }
    this.#queues.set(to, queue)
    return queue
  }

  #wait(queue: PeerQueue, bytes: Uint8Array): void {
    if (queue.waitingBytes + bytes.byteLength > WAITING_BYTES_MAX) {
      return this.#deps.onUnreachable(queue.to)
    }
    queue.waiting.push(bytes)
    queue.waitingBytes += bytes.byteLength
    this.#pump(queue)
  }

  #pump(queue: PeerQueue): void {
    if (queue.isSending) return
    queue.isSending = true
    const running = this.#drain(queue).finally(() => this.#running.delete(running))
    this.#running.add(running)
  }

  /** Sends the member's queued messages in order. It never rejects. */
  async #drain(queue: PeerQueue): Promise<void> {
    const { to } = queue
    for (let next = queue.waiting.shift(); next !== undefined; next = queue.waiting.shift()) {
      if (next instanceof Uint8Array) {
        queue.waitingBytes -= next.byteLength
        const batch = this.#batch(to)
        if (batch.add(next)) {
          batch.end()
          continue
        }
        const long = { headLength: 0, parts: [next] }
        if ((await this.#sendChunked(queue, long)) !== undefined) this.#deps.onUnreachable(to)
      } else {
        const error = await this.#sendChunked(queue, next)
        this.#snapshots--
        this.#deps.onSnapshot(to, error)
      }
    }
    queue.isSending = false
    if (queue.waiting.length === 0) this.#queues.delete(to)
  }

  /**
   * Sends a message in chunks. Resolves with the error, or `undefined` on success; never rejects.
   */
  async #sendChunked(queue: PeerQueue, { headLength, parts }: ChunkedMessage): Promise<unknown> {
    if (this.#isClosed) return new Error('the member is stopping')
    const controller = new AbortController()
    queue.abort = controller
    const { clock, transport, group } = this.#deps
    using idle = new Alarm(
      () => controller.abort(new Error(`no chunk was acknowledged in ${CHUNK_TIMEOUT_MS} ms`)),
      clock,
    )
    const renew = (): void => idle.set(clock.now() + CHUNK_TIMEOUT_MS)
    renew()
    const { signal } = controller
    const stream = this.#stream++
    const room = transport.messageBytesMax - OVERHEAD_BYTES
    const inFlight = new Set<Promise<void>>()
    try {
      let number = 0
      for (const chunk of inChunks(parts, Math.min(room, CHUNK_BYTES_MAX))) {
        while (inFlight.size >= CHUNKS_IN_FLIGHT_MAX) await Promise.race(inFlight)
        signal.throwIfAborted()
        const { isLast } = chunk
        const first = encodeChunkHead(group, { stream, number: number++, isLast, headLength })
        const one = transport
          .request(nodeOf(queue.to), [first, ...chunk.parts], { signal })
          .then(renew)
        const settled = one.finally(() => inFlight.delete(settled))
        inFlight.add(settled)
        settled.catch(() => {}) // The code that awaits it handles the error.
      }
      await Promise.all(inFlight)
      return undefined
    } catch (error) {
      controller.abort(error)
      await Promise.allSettled(inFlight)
      return error ?? new Error('no reason was given')
    } finally {
      queue.abort = undefined
    }
  }
}

function* after(head: Uint8Array, parts: Iterable<Uint8Array>): Iterable<Uint8Array> {
  yield head
  yield* parts
}
