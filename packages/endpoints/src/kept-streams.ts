import type { Clock, NodeId } from '@mycelium/interface'
import type { MuxStream } from './mux-stream.ts'

/**
 * How long a stream may be reused after its first response. A longer time saves opens. A shorter
 * one stays below services' idle timeouts (Gunicorn: 2 s), and sooner refreshes what an open
 * checks: the round-trip time, and whether this node may use the service.
 */
export const KEPT_MS = 1_000

/**
 * How long an instance may take to close after its last response. A longer time spares slow
 * instances a reset; a shorter one bounds the streams to one that never closes.
 */
const LINGER_MS = 250

/** Identifies one client connection, and aborts when it ends. */
export type Client = AbortSignal

/**
 * The pool of idle keep-alive streams, at most one per client and instance. Streams are never
 * shared, so nothing that a service sends can reach another client.
 */
export class KeptStreams {
  readonly #clock: Clock
  readonly #idle = new Map<NodeId, Map<Client, MuxStream>>()
  /** Whether each previously pooled stream may be pooled again. */
  readonly #isUsable = new WeakMap<MuxStream, boolean>()

  constructor(clock: Clock) {
    this.#clock = clock
  }

  /** Pools a stream whose response is complete, or ends it. */
  keep(node: NodeId, client: Client, stream: MuxStream): void {
    const idle = this.#idle.get(node) ?? new Map<Client, MuxStream>()
    const isUsable = this.#isUsable.get(stream)
    if (isUsable === false || !stream.readable || client.aborted || idle.has(client)) {
      return this.end(stream)
    }
    if (isUsable === undefined) this.#watch(node, client, stream)
    this.#idle.set(node, idle.set(client, stream))
  }

  take(node: NodeId, client: Client): MuxStream | undefined {
    const idle = this.#idle.get(node)
    const stream = idle?.get(client)
    idle?.delete(client)
    if (idle?.size === 0) this.#idle.delete(node)
    return stream?.readable ? stream : undefined
  }

  /** Resets an instance's idle streams, which frees their slots without waiting for it. */
  resetAll(node: NodeId): void {
    for (const stream of this.#idle.get(node)?.values() ?? []) stream.destroy()
    this.#idle.delete(node)
  }

  /** Closes a stream gracefully, because a reset would cause errors in the instance's logs. */
  end(stream: MuxStream): void {
    if (stream.destroyed) return
    stream.end()
    const cancel = this.#clock.schedule(this.#clock.now() + LINGER_MS, () => stream.destroy())
    stream.once('close', cancel)
  }

  #watch(node: NodeId, client: Client, stream: MuxStream): void {
    const endIfIdle = (): void => {
      if (this.#idle.get(node)?.get(client) !== stream) return
      this.take(node, client)
      this.end(stream)
    }
    const retire = (): void => {
      cancel()
      client.removeEventListener('abort', retire)
      this.#isUsable.set(stream, false)
      endIfIdle()
    }
    const cancel = this.#clock.schedule(this.#clock.now() + KEPT_MS, retire)
    client.addEventListener('abort', retire)
    this.#isUsable.set(stream, true)
    stream.on('data', endIfIdle).on('end', retire).on('close', retire)
  }
}
