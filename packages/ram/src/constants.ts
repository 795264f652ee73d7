/** The page size used on the wire and in all counts, whatever the machine's page size. */
export const PAGE_BYTES = 4096

/** The default name of a replicated region. */
export const REGION_NAME = 'region'

/** The size of every message header. The native encoder reserves it in its chunks. */
export const HEAD_BYTES = 64

/** The version of the replication protocol, which every header carries. */
export const PROTOCOL_VERSION = 1

/**
 * The maximum size of a chunk with its header. Larger chunks need fewer calls; smaller ones delay
 * control messages less and need less memory. Throughput over a unix socket peaks at 1 MiB.
 */
export const CHUNK_BYTES_MAX: number = 1024 * 1024

/** The maximum size of a message: a footer with the largest attachment. */
export const MESSAGE_BYTES_MAX: number = 16 * 1024 * 1024

/** The maximum size of a checkpoint's attachment. A VM's device state takes 80-170 KiB. */
export const ATTACHMENT_BYTES_MAX: number = MESSAGE_BYTES_MAX - 4096

/**
 * A standby that lacks at most this many pages (16 MiB) joins with the next checkpoint. Until then
 * it is filled in the background. A higher value means fewer fill rounds under a busy writer. A
 * lower one shortens the joining checkpoint, whose acknowledgement the others wait for.
 */
export const JOIN_PAGES_MAX = 4096

/**
 * The maximum number of chunks in one fill round (64 MiB). With a higher value, the page bitmaps (8
 * KiB per 256 MiB of region) are counted and merged less often. A lower one tracks more closely
 * what a standby still lacks.
 */
export const FILL_CHUNKS_MAX = 64

/**
 * The maximum number of fill chunks in flight. A higher value keeps a high-latency link busy (16
 * give 160 MB/s at 100 ms). A lower one uses less memory, which then stays in the CPU caches.
 */
export const FILL_CHUNKS_IN_FLIGHT_MAX = 16

/**
 * The maximum number of fill chunks queued at a standby (8 MiB). With a higher value, the image
 * never waits for the event loop. A lower one uses less memory beyond the channel's buffer.
 */
export const FILLS_WAITING_MAX = 8

/**
 * The fill traffic, in multiples of the region's size, after which a standby joins regardless of
 * what it lacks. A writer that is faster than the link would otherwise keep it out forever.
 */
export const FILL_FACTOR_MAX = 4

/** The maximum number of attached standbys. */
export const STANDBYS_MAX = 16

/** The maximum number of disconnected standbys whose missed pages are still tracked. */
export const LOST_STANDBYS_MAX = 8

/** The maximum number of consecutive resyncs of a standby before its channel is closed. */
export const RESYNC_MAX = 3

/** The page hashes per message. At 8 bytes each, the message is smaller than the largest chunk. */
export const HASHES_PER_MESSAGE: number = 64 * 1024

/**
 * How long a detached channel may take to flush. With a longer time, a slow link still gets its
 * last checkpoint. With a shorter one, a standby that reads nothing delays `stop` less.
 */
export const DETACH_MS_MAX = 5_000

/** The maximum length of a refusal's text. */
export const REFUSAL_CHARS_MAX = 1024

/** The maximum size of a region. Page numbers have 29 bits on the wire. */
export const REGION_BYTES_MAX: number = 2 ** 29 * PAGE_BYTES

/**
 * How long a writer must be quiet before a primary and its packers free what they keep for it. A
 * longer time holds the memory of a burst for longer. With a shorter one, pages that are seldom
 * written are sent in full, and so is data that Linux writes to its disk 30 s after it has come.
 */
export const TRIM_INTERVAL_MS = 60_000
