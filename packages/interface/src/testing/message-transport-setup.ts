import type { NodeId } from '../base.ts'
import type { MessageTransport } from '../message-transport.ts'

/** The fixture of {@link messageTransportCases}: three fully connected members. */
export interface MessageTransportSetup extends AsyncDisposable {
  readonly transports: readonly MessageTransport[]
  /** The number of concurrent requests from one peer that a member handles. It is at most 64. */
  readonly handlersMax: number
  /**
   * Disconnects two members until `connect`, and loses data in flight. Resolves when both have
   * emitted `peer:down`.
   */
  disconnect(one: NodeId, other: NodeId): Promise<void>
  /** Lets the two reconnect. Resolves when both have emitted `peer:up`. */
  connect(one: NodeId, other: NodeId): Promise<void>
  /** Advances the time for request timeouts, without really waiting. */
  elapse(ms: number): Promise<void>
}
