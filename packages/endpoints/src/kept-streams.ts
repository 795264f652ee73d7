import type { Clock, NodeId } from '@mycelium/interface'
import type { MuxStream } from './mux-stream.ts'

/**
 * For so long after its first answer a stream takes further requests. Longer saves openings.
 * Shorter stays below the time after which services close idle connections (Gunicorn: 2 s), and
 * renews sooner what openings find out: the round trip, and whether this node may use the service.
 */
export const KEPT_MS = 1_000

/**
 * After its last answer an instance may take so long to close. Longer spares slow ones a reset,
 * shorter bounds the streams to one that never closes.
 */
const LINGER_MS = 250

/** Stands for one connection of a client, and aborts with its end. */
export type Client = AbortSignal

/**
 * Streams between two requests: at most one for each client and instance. None passes from one
 * client to another, so whatever a service sends on it can reach no other client.
 */
export class KeptStreams {
  readonly #clock: Clock
  readonly #idle = new Map<NodeId, Map<Client, MuxStream>>()
  /** Of those that were kept before: whether they may be again. */
  readonly #isUsable = new WeakMap<MuxStream, boolean>()

  constructor(clock: Clock) {
    this.#clock = clock
  }

  /** Keeps a stream whose answer is whole, or ends it. */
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

  /** Frees their places in the channel without waiting for the instance. */
  resetAll(node: NodeId): void {
    for (const stream of this.#idle.get(node)?.values() ?? []) stream.destroy()
    this.#idle.delete(node)
  }

  /** Lets the instance close its connection; a reset would trouble its logs. */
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
