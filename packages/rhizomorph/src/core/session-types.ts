import type { BulkPriority, MonotonicMs } from '@mycelium/interface'

/** An outgoing message. The core compares messages by identity and reads only these fields. */
export interface OutgoingMessage {
  readonly priority: BulkPriority
  readonly bytes: number
  /** The content. It may be replaced by a copy when the message is accepted. */
  parts: readonly Uint8Array[]
}

/** A receiver's cumulative acknowledgment for one message class. The numbers only grow. */
export interface ReceivedState {
  /** The number of complete messages that have reached the receive queue. */
  readonly delivered: number
  /** The bytes that the consumer has finished with, which are the sender's flow control credit. */
  readonly consumedBytes: number
}

/** Everything that one end has received. It is cumulative, so a lost report does no harm. */
export interface SessionState {
  readonly control: ReceivedState
  readonly bulk: ReceivedState
  /** The end of the peer's sending half was received. */
  readonly ended: boolean
}

export interface SessionLimits {
  readonly messageBytesMax: number
  readonly bufferBytesMax: number
}

export interface MessageCounts {
  readonly control: number
  readonly bulk: number
}

/** A frame sent over a link. `channel-wire.ts` defines its encoding. */
export type SessionFrame =
  /** The opener's first frame on each link. */
  | ({
      readonly type: 'hello'
      /** The path number. A newer link on the same path replaces an older one. */
      readonly path: number
      /** Grows with each connection, so that a late one cannot replace a newer one. */
      readonly attempt: number
      /** True if the opener has never had a response, so the acceptor may not know the session. */
      readonly fresh: boolean
      /** See `SessionLink.rank`. Releases without ranks reject a hello that has one. */
      readonly rank?: number | undefined
      readonly state: SessionState
    } & SessionLimits)
  /** The acceptor's answer. */
  | ({ readonly type: 'welcome'; readonly state: SessionState } & SessionLimits)
  | DataFrame
  /** An acknowledgment. `linkBytes` counts the message bytes received over this link. */
  | { readonly type: 'state'; readonly state: SessionState; readonly linkBytes: number }
  | { readonly type: 'ping' | 'pong'; readonly token: number }
  /** A half-close, with the total number of messages of each class in this direction. */
  | ({ readonly type: 'end' } & MessageCounts)
  /** `close` follows once everything is acknowledged, and is answered by `closed`. */
  | { readonly type: 'close' | 'closed' | 'abort' }

/**
 * A part of a message that is sent whole over one link. It starts at a multiple of the fragment
 * size, which both ends know, and has that size unless the message ends first.
 */
export interface Fragment {
  readonly priority: BulkPriority
  /** The message's sequence number within its class, from 0. */
  readonly sequence: number
  readonly offset: number
  readonly size: number
}

/** A fragment with its bytes. */
export interface DataFrame {
  readonly type: 'data'
  readonly priority: BulkPriority
  readonly sequence: number
  readonly offset: number
  readonly totalBytes: number
  readonly parts: readonly Uint8Array[]
}

/** A received part of a fragment, split wherever the stream's reads were split. */
export interface DataPiece {
  readonly type: 'data'
  readonly priority: BulkPriority
  readonly sequence: number
  readonly offset: number
  readonly totalBytes: number
  readonly bytes: Uint8Array
}

export type RefusalReason = 'no-listener' | 'queue-full' | 'not-allowed' | 'unknown-session'

export type SessionInput<Message extends OutgoingMessage> =
  | { readonly type: 'send'; readonly message: Message }
  | { readonly type: 'withdraw'; readonly message: Message }
  /** The consumer is done with a delivered message. */
  | { readonly type: 'consumed'; readonly priority: BulkPriority; readonly bytes: number }
  /** Close the sending half after what is accepted. */
  | { readonly type: 'end' }
  | { readonly type: 'close' }
  | { readonly type: 'abort' }
  /** Sets or removes the interval of pings on idle links. See `IdleKeepAliveRule`. */
  | { readonly type: 'idle-keep-alive'; readonly ms: number | undefined }
  /** The shell has made the connection that a `connect` effect requested. */
  | ({ readonly type: 'connected'; readonly link: number } & Partial<LinkRank>)
  /** On the acceptor: the opener has made a new connection. `state` is from its hello. */
  | {
      readonly type: 'attached'
      readonly link: number
      readonly path: number
      readonly attempt: number
      readonly rank?: number | undefined
      readonly state: SessionState
    }
  | {
      readonly type: 'disconnected'
      readonly link: number
      readonly why: string
      /**
       * On the opener: true if the peer's machine refused the connection.
       * @default false
       */
      readonly isRefused?: boolean
    }
  /** On the opener: a path to the peer was added or replaced. */
  | { readonly type: 'path-added'; readonly path: number; readonly weight?: number }
  | { readonly type: 'path-removed'; readonly path: number }
  | { readonly type: 'frame'; readonly link: number; readonly frame: ReceivedFrame }
  | { readonly type: 'tick' }

/** What the decoder hands to the core. */
export type ReceivedFrame =
  | Exclude<SessionFrame, DataFrame | { readonly type: 'hello' }>
  | DataPiece
  | { readonly type: 'refused'; readonly reason: RefusalReason }

/** The rank of a new link of an opener. */
export interface LinkRank {
  /** See `SessionLink.rank`. */
  readonly rank: number
  /** True if the acceptor understands ranks, and so is told this one. */
  readonly isRankShared: boolean
}

/** A frame and the link over which to send it. */
export interface LinkFrame<Message extends OutgoingMessage> {
  readonly link: number
  readonly frame: SessionFrame
  /** The message whose memory the frame refers to. */
  readonly message?: Message
}

/** The statistics of one ready link. */
export interface LinkReport {
  readonly link: number
  readonly path: number
  /** A `degraded` link is slow, lossy, stalled or on an unreliable path. Its share is halved. */
  readonly health: 'healthy' | 'degraded'
  /** The message bytes sent, including retransmissions. */
  readonly sentBytes: number
  readonly receivedBytes: number
  readonly flightBytes: number
  /** The bandwidth in bytes per millisecond, measured while there was data to send. */
  readonly bandwidth: number | undefined
  readonly roundTripMs: number | undefined
  /** The fraction of recent fragments that were retransmitted, 0 to 1. */
  readonly loss: number
  /** How often the link has stalled. */
  readonly stalls: number
  /** The link's weight as a fraction of all links' weights, 0 to 1. An idle spare link has 0. */
  readonly share: number
}

/** A path to the peer that has no link because its attempts failed. */
export interface FailedPath {
  readonly path: number
  /** The consecutive failed attempts, including links that broke before carrying data. */
  readonly failures: number
  /** The reason for the last failure. */
  readonly why: string
}

/** Why a session is over. */
export type SessionEnd =
  /** This end closed, everything was delivered. */
  | { readonly by: 'local' }
  | { readonly by: 'peer' }
  | { readonly by: 'abort' }
  | { readonly by: 'peer-abort' }
  | { readonly by: 'refusal'; readonly reason: RefusalReason }
  | { readonly by: 'loss'; readonly why: string }

export type SessionEffect<Message extends OutgoingMessage> =
  /** The message has buffer space. Copy it now, unless it may be read in place. */
  | { readonly type: 'accepted'; readonly message: Message }
  /** The message will not be sent: it was withdrawn, or the session is closing or over. */
  | { readonly type: 'rejected'; readonly message: Message }
  /** The session no longer reads the message's memory. */
  | { readonly type: 'released'; readonly message: Message }
  | { readonly type: 'deliver'; readonly priority: BulkPriority; readonly bytes: Uint8Array }
  /** Nothing more is delivered: the peer ended its sending half. */
  | { readonly type: 'peer-ended' }
  /** Connect over this path, then input `connected` or `disconnected` with this link number. */
  | { readonly type: 'connect'; readonly link: number; readonly path: number }
  /** Drop this link at once. No `disconnected` input is needed. */
  | { readonly type: 'disconnect'; readonly link: number; readonly why: string }
  /** The handshake is done for the first time. */
  | { readonly type: 'opened' }
  /** A link has become ready, or has stopped being ready. */
  | { readonly type: 'link-up'; readonly link: number; readonly path: number }
  | {
      readonly type: 'link-down'
      readonly link: number
      readonly path: number
      readonly why: string
    }
  | { readonly type: 'suspended'; readonly since: MonotonicMs }
  | { readonly type: 'resumed'; readonly gapMs: number }
  /** Final. Send what `poll` still gives, end the link, then release `unreleased`. `rejected` may
   * follow. */
  | { readonly type: 'over'; readonly end: SessionEnd; readonly unreleased: readonly Message[] }
