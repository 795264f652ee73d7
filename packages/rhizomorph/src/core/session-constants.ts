/**
 * The message bytes per frame. Messages are cut at multiples of it, so both ends must agree.
 * Control messages wait behind frames already written to the socket: a smaller size delays them
 * less and spreads a message more evenly over links, and a larger one needs fewer frames. At 64
 * KiB, framing costs a few percent on a Unix socket: see `bench channel`.
 */
export const FRAGMENT_BYTES_MAX: number = 64 * 1024

/** The maximum number of `send` calls waiting for buffer space, as BulkChannel specifies. */
export const SENDS_WAITING_MAX = 1_024

/** Control messages have 1/16 of the buffer reserved, as BulkChannel specifies. */
export const CONTROL_SHARE = 16

/** The maximum length of a channel's purpose in UTF-8 bytes, as BulkChannel specifies. */
export const PURPOSE_BYTES_MAX = 256

/** The maximum length of a node ID in UTF-8 bytes. A PeerId has 52; tests may use more. */
export const NODE_ID_BYTES_MAX = 128

/** The size of a session ID. 128 random bits cannot be guessed and do not collide. */
export const SESSION_ID_BYTES = 16

/** The smallest buffer that two ends may agree on. A smaller one could hold no message. */
export const BUFFER_BYTES_MIN = 16

/** The maximum number of links per channel, per the specification. */
export const LINKS_MAX = 16

/**
 * The maximum number of messages in flight. A higher limit lets small messages fill a long path; a
 * lower one needs less memory for reordering.
 */
export const MESSAGES_AHEAD_MAX = 8_192

/**
 * How long an acknowledgment may wait for other frames, where the consumer allows that. It is well
 * below the 50 ms after which the peer counts a link as stalled.
 */
export const ACKNOWLEDGMENT_DELAY_MS = 20

/** The longest delay that a consumer may choose. A stall is then noticed that much later. */
export const ACKNOWLEDGMENT_DELAY_MS_MAX = 1_000
