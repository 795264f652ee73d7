import type { AbortOptions, Bytes, EventSource, NodeId } from './base.ts'

/**
 * Best-effort messaging between members. Any message may be lost, but it arrives at most once,
 * uncorrupted and from the authenticated `from`. Messages to a peer on one connection arrive in
 * order. A peer is visible only after its membership handshake, and until its revocation is
 * applied.
 */
export interface MessageTransport extends EventSource<MessageTransportEvents> {
  readonly self: NodeId
  readonly messageBytesMax: number
  /** Returns the connected members. This is only a hint: `send` may still fail. */
  peers(): readonly NodeId[]
  /**
   * Queues a copy of the message and returns immediately. Returns false if it was dropped, because
   * there is no connection or the peer's queue is full.
   * @throws {RangeError} if it is longer than `messageBytesMax`
   */
  send(to: NodeId, message: Bytes): boolean
  /**
   * Sends a request and resolves with the response. Rejects with `ERR_TRANSPORT_UNREACHABLE`
   * (definitely not delivered), `ERR_TRANSPORT_LOST` (possibly delivered) or
   * `ERR_TRANSPORT_REFUSED` (the peer's handler threw; its `code` is in `remoteCode`). Without a
   * signal, the timeout is 10 s.
   */
  request(to: NodeId, message: Bytes, options?: AbortOptions): Promise<Uint8Array>
  /**
   * Registers the only request handler. `signal` aborts when the requester has gone. Concurrent
   * requests are limited per peer, and further ones are refused.
   */
  handle(
    handler: (
      from: NodeId,
      message: Uint8Array,
      options: { readonly signal: AbortSignal },
    ) => Promise<Bytes>,
  ): () => void
}
export interface MessageTransportEvents {
  message: { readonly from: NodeId; readonly message: Uint8Array }
  'peer:up': { readonly peer: NodeId }
  'peer:down': { readonly peer: NodeId }
}
