import type { AbortOptions, Bytes, EventSource, MonotonicMs, NodeId } from './base.ts'

/**
 * The priority class of a message. `control` overtakes `bulk`. Order is preserved only within a
 * class, so anything that must follow a bulk message (such as a checkpoint's footer) must be sent
 * as bulk.
 */
export type BulkPriority = 'control' | 'bulk'
export interface BulkMessage {
  readonly priority: BulkPriority
  /** The payload. The receiver owns it, and the channel never reuses it. */
  readonly bytes: Uint8Array
}
export interface BulkSendOptions extends AbortOptions {
  /** @default 'bulk' */
  readonly priority?: BulkPriority
  /**
   * Enables zero-copy sending. The channel reads the bytes in place, and calls this exactly once
   * when it is done with them (acknowledged, refused or closed). Without it, the channel copies
   * them before `send` resolves.
   */
  readonly onReleased?: () => void
  /**
   * Allows the message to wait until the end of this event loop turn, to share a system call with
   * later messages.
   * @default false
   */
  readonly mayWait?: boolean
}
export interface BulkReceiveOptions {
  /**
   * Allows the acknowledgment of small messages to wait up to 20 ms for a message in the other
   * direction, so that it does not wake the peer. The peer's `flush`, `close` and `onReleased` may
   * then take that much longer.
   * @default false
   */
  readonly mayDelayAcknowledgments?: boolean
  /**
   * Replaces those 20 ms by up to a second. It suits small, regular messages whose sender never
   * waits for them. Give both ends the same value, or the sender asks with a ping.
   * @default 20
   */
  readonly acknowledgmentDelayMs?: number
  /** Ends the loop with its reason. No message is lost, and `receive` may be called again. */
  readonly signal?: AbortSignal
}
/**
 * A reliable message session between two processes. While both run, each accepted message is
 * delivered exactly once and in order within its class, over any number of links and across any
 * outage shorter than the grace period.
 *
 * If a process dies or an outage lasts longer, both ends fail with `ERR_BULK_SESSION_LOST`.
 * Unacknowledged messages may or may not have been delivered then, so applications should number
 * their messages. Delivered only means that a message is in the peer's receive queue; to know that
 * it was processed, the application needs its own reply.
 */
export interface BulkChannel extends AsyncDisposable, EventSource<BulkChannelEvents> {
  readonly local: NodeId
  readonly remote: NodeId
  /** The purpose given to `open`: at most 256 UTF-8 bytes, e.g. `ram/<vm>/<fencing epoch>`. */
  readonly purpose: string
  /**
   * The maximum message size. A control message is also limited to 1/16 of {@link bufferBytesMax}.
   */
  readonly messageBytesMax: number
  /** The limit on accepted but unacknowledged bytes here, and on unread bytes at the receiver. */
  readonly bufferBytesMax: number
  readonly state: 'open' | 'suspended' | 'closed'
  /**
   * Resolves when the message is accepted, not when it is delivered. It waits while the buffer is
   * full, also while suspended. Concurrent calls are accepted in call order per class, and
   * `control` has its own reserve of 1/16 of `bufferBytesMax`. An abort withdraws the message only
   * before it is accepted. Rejects with `ERR_BULK_SESSION_LOST`, `ERR_BULK_CLOSED` or
   * `ERR_BULK_QUEUE_FULL` (more than 1,024 calls waiting).
   * @throws {RangeError} if the message is too long or empty
   */
  send(message: Bytes, options?: BulkSendOptions): Promise<void>
  /** Resolves when all messages accepted before the call are delivered. */
  flush(options?: AbortOptions): Promise<void>
  /**
   * Yields the incoming messages to a single consumer; a second gets `ERR_BULK_CONSUMED`. Flow
   * control credit is returned when the next message is pulled. It ends once the peer has closed
   * and all messages have arrived. It throws after a lost session or an abort on either side (which
   * includes stopping a provider), so a partial transfer never looks complete. Leaving the loop
   * early closes the channel.
   */
  receive(options?: BulkReceiveOptions): AsyncGenerator<BulkMessage, void, undefined>
  /** With `sink`, this makes the channel a duplex for `pipe()` of it-pipe. Each item is one bulk
   * message, and `sink` closes the sending half when its source ends. They are built on `receive`
   * and `send`, so do not use both pairs at once. */
  readonly source: AsyncIterable<Uint8Array>
  sink(source: AsyncIterable<Bytes> | Iterable<Bytes>): Promise<void>
  /**
   * Flushes, notifies the peer and releases resources. It is idempotent, and falls back to
   * {@link abort} if the signal aborts.
   */
  close(options?: AbortOptions): Promise<void>
  /** Ends the channel immediately. The peer gets `ERR_BULK_ABORTED`. */
  abort(reason: Error): void
  stats(): BulkStats
}
export interface BulkChannelEvents {
  /** `since` is the peer's last sign of life, which may be that it has ended the last link. */
  suspended: { readonly since: MonotonicMs }
  resumed: { readonly gapMs: number }
  closed: { readonly reason?: Error }
}
export interface BulkStats {
  readonly acceptedBytes: number
  readonly acknowledgedBytes: number
  readonly receivedBytes: number
  readonly resentBytes: number
  readonly linksUp: number
  readonly rttMs?: number
  /** The shortest recent round trip, which excludes the wait behind queued data. */
  readonly rttLeastMs?: number
  /** When anything last arrived from the peer, by the local clock. Absent without a link. */
  readonly heardAt?: MonotonicMs
}
/**
 * Opens and accepts channels by node id. A channel is authenticated and authorised before either
 * side sees it. It survives the loss of the fabric connection that set it up, but not the
 * revocation of its peer.
 */
export interface BulkChannelProvider {
  /**
   * Opens a channel. Rejects with `ERR_BULK_UNREACHABLE`, or with `ERR_BULK_REFUSED` if there is no
   * listener for the purpose or it is not allowed.
   */
  open(remote: NodeId, purpose: string, options?: AbortOptions): Promise<BulkChannel>
  /**
   * Yields incoming channels whose purpose starts with `prefix`. Beyond a backlog of 16, peers are
   * refused. It ends normally when the provider stops, and throws `signal.reason` on abort.
   */
  accept(prefix: string, options?: AbortOptions): AsyncIterable<BulkChannel>
}
