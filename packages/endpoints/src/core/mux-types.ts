/** The frames, inputs and effects of the stream multiplexer. */

/** The end of a channel. Only the opener opens streams. */
export type MuxRole = 'opener' | 'acceptor'

/**
 * Why a stream was reset. Before it is accepted: `unknown-service`, `not-allowed`, `unreachable`
 * (nothing listens at the service's address) or `busy` (too many streams). At any time: `aborted`
 * by one end.
 */
export type ResetCode = 'unknown-service' | 'not-allowed' | 'unreachable' | 'busy' | 'aborted'

export type MuxFrame =
  /** The label tells the acceptor what the stream is for. */
  | { readonly type: 'open'; readonly id: number; readonly label?: string }
  /** The service is connected, so data may flow. */
  | { readonly type: 'accept'; readonly id: number }
  | {
      readonly type: 'data'
      readonly id: number
      /** True if this frame uses up the sender's credit. */
      readonly isStarved: boolean
      readonly parts: readonly Uint8Array[]
    }
  /** A half-close: the sender has no more data. */
  | { readonly type: 'end'; readonly id: number }
  | { readonly type: 'reset'; readonly id: number; readonly code: ResetCode }
  /** Grants credit for more bytes. It overtakes other frames. */
  | { readonly type: 'credit'; readonly id: number; readonly bytes: number }

export type MuxInput =
  | { readonly type: 'frame'; readonly frame: MuxFrame }
  /** Accepts a stream that the peer opened. */
  | { readonly type: 'accept'; readonly id: number }
  /** Queues data. Do not write again until the stream's previous write has drained. */
  | { readonly type: 'write'; readonly id: number; readonly parts: readonly Uint8Array[] }
  /** Closes the sending half, after the last write. */
  | { readonly type: 'end'; readonly id: number }
  /** The reader has consumed this many bytes. */
  | { readonly type: 'consumed'; readonly id: number; readonly bytes: number }
  /** The last input for a stream. It is reset unless both halves have ended. */
  | { readonly type: 'release'; readonly id: number; readonly code: ResetCode }

export type MuxEffect =
  | { readonly type: 'opened'; readonly id: number; readonly label?: string }
  | { readonly type: 'accepted'; readonly id: number }
  | { readonly type: 'data'; readonly id: number; readonly parts: readonly Uint8Array[] }
  | { readonly type: 'ended'; readonly id: number }
  /** The peer has reset the stream. It must still be released. */
  | { readonly type: 'reset'; readonly id: number; readonly code: ResetCode }

/** What to send next. */
export interface MuxSend {
  readonly frame: MuxFrame
  /** True if this frame completes the stream's pending write or end. */
  readonly isDrained: boolean
}
