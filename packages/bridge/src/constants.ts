/** The size of a bridge's key, which is a private Ed25519 key. */
export const KEY_BYTES = 32

/** The most addresses of the listening side. Each becomes a link of a channel, which has 16. */
export const ADDRESSES_MAX = 16

/** The most exports of one side. It bounds the list that the other side must read. */
export const EXPORTS_MAX = 64

/** The most open streams in each direction of a bridge. */
export const STREAMS_MAX = 500

/** The default limit on the open streams of one export. */
export const EXPORT_STREAMS_DEFAULT = 64

/** The longest list of exports in bytes. An entry with the longest name and type has 200. */
export const OFFERS_BYTES_MAX: number = 32 * 1024

/**
 * The shortest time between two reads of the other side's list. It bounds the `change` events that
 * a peer can cause, and delays a change by at most as long.
 */
export const OFFERS_INTERVAL_MS = 100

/** How long an export's service may take to accept a connection. */
export const SERVICE_CONNECT_MS = 10_000

/** How long the other side may take to answer a stream or a pairing. */
export const ANSWER_MS = 15_000

/**
 * The most frames that are read from the other side per second. A full frame has 64 KiB, so this
 * limits only small ones, and with them the CPU time that a peer can take.
 */
export const FRAMES_PER_SECOND = 20_000

/** The same limit for the frames below those, which include acknowledgements and keep-alives. */
export const LINK_FRAMES_PER_SECOND: number = 2 * FRAMES_PER_SECOND

/** The cost of opening a stream, in frames. It allows 200 new streams per second. */
export const FRAMES_PER_OPEN = 100

/** The most channels that are accepted per second. A correct peer needs two after an outage. */
export const CHANNELS_PER_SECOND = 20

/**
 * The first and the longest delay before the dialing side tries again. The longest is a part of
 * each failover, and is also how often a bridge that is down costs a connection attempt.
 */
export const REDIAL_MS_MIN = 100
export const REDIAL_MS_MAX = 2_000

/** After a refusal is reported, further ones are counted for this long and reported together. */
export const REFUSALS_INTERVAL_MS = 10_000
