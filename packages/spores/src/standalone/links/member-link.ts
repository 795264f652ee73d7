/** One channel of a member to another or to a client, with the requests that are open on it. */
import type { BulkChannel, NodeId } from '@mycelium/interface'
import {
  decodeLinkFrame,
  encodeLinkFrame,
  type LinkFrame,
  type OutgoingFrame,
} from './link-wire.ts'

/** The most bytes that a peer may leave unacknowledged before messages and requests are dropped. */
const QUEUE_BYTES_MAX = 16 * 2 ** 20
/** What a queued frame costs besides its bytes. It bounds the number of small frames. */
const FRAME_OVERHEAD_BYTES = 256
/**
 * Nothing waits for the acknowledgment of a frame, which would wake both processes once more for
 * each heartbeat. The delay is below the ping interval, so the acknowledgments replace pings.
 */
const RECEIVING = { mayDelayAcknowledgments: true, acknowledgmentDelayMs: 800 } as const

export class MemberLink {
  readonly peer: NodeId
  readonly #channel: BulkChannel
  #queuedBytes = 0

  constructor(channel: BulkChannel) {
    this.peer = channel.remote
    this.#channel = channel
    // A late message is of no use to Raft, and an ended connection starts an election at once.
    channel.addEventListener('suspended', () => channel.abort(new Error('the connection ended')))
  }

  /** Passes each frame to `receive`. Resolves with the reason when the link has ended. */
  async read(receive: (frame: LinkFrame) => void): Promise<Error> {
    try {
      for await (const { bytes } of this.#channel.receive(RECEIVING))
        receive(decodeLinkFrame(bytes))
      throw new Error('the peer closed the channel')
    } catch (error) {
      this.#channel.abort(error as Error)
      return error as Error
    }
  }

  /** Ends the link. `read` then resolves with `reason`. */
  abort(reason: Error): void {
    this.#channel.abort(reason)
  }

  get isFull(): boolean {
    return this.#queuedBytes >= QUEUE_BYTES_MAX
  }

  /** Queues a frame. If that fails, the link ends, and `read` reports why. */
  send(frame: OutgoingFrame): void {
    const bytes = encodeLinkFrame(frame)
    const cost = bytes.length + FRAME_OVERHEAD_BYTES
    this.#queuedBytes += cost
    const onReleased = (): void => void (this.#queuedBytes -= cost)
    this.#channel.send(bytes, { onReleased }).catch((error: Error) => this.#channel.abort(error))
  }
}
