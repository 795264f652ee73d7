/**
 * The maximum size of a `KeyValueState` key, in UTF-8 bytes. It fits a long file path, while the
 * 128 keys of a transaction stay small.
 */
export const KEY_BYTES_MAX = 1_024

/**
 * The maximum size of a range's `start` and `end`, in UTF-8 bytes. The position after the longest
 * key is that key plus a zero byte.
 */
export const RANGE_BOUND_BYTES_MAX: number = KEY_BYTES_MAX + 1

/** The maximum size of a value. The state is meant for metadata, not for bulk data. */
export const VALUE_BYTES_MAX: number = 1_024 * 1_024

/** The maximum number of mutations in each branch of a transaction. */
export const TRANSACTION_MUTATIONS_MAX = 128

/** The maximum number of compares in a transaction. */
export const TRANSACTION_COMPARES_MAX = 128

/**
 * The maximum size of a transaction: the keys, range bounds and values of its compares and both
 * branches, without framing. It is 1.5 times the largest value. A log entry of this size delays
 * later ones by about 15 ms at 1 Gbit/s.
 */
export const TRANSACTION_BYTES_MAX: number = 1_536 * 1_024

/** The default number of items in a page of a range. */
export const RANGE_LIMIT_DEFAULT = 1_000

/** The maximum number of items in a page of a range. */
export const RANGE_LIMIT_MAX = 10_000

/** The maximum size of the keys and values in a page, unless its only item is larger. */
export const RANGE_BYTES_MAX: number = 1_024 * 1_024

/**
 * The maximum number of unread batches that a watch buffers. More would let a reader pause for
 * longer, but a stalled reader would cost more memory.
 */
export const WATCH_UNREAD_MAX = 1_024

/** The minimum TTL of a key lease. It is several times as long as a leader change. */
export const KV_TTL_MS_MIN = 1_000

/** The maximum TTL of a key lease, so abandoned keys are gone after a day. */
export const KV_TTL_MS_MAX = 86_400_000

/** The maximum number of concurrent `BlockVolume` operations: the queue depth of a fast disk. */
export const VOLUME_OPERATIONS_MAX = 256

/** The maximum number of entries that `extents` returns, about 100 KiB. */
export const VOLUME_EXTENTS_MAX = 4_096

/**
 * The maximum length of a path on a witness. With a suffix it is still a valid file name anywhere.
 */
export const PLACE_PATH_LENGTH_MAX = 240

/** The maximum size of a file on a witness. A whole file is held in memory. */
export const PLACE_FILE_BYTES_MAX = 1_048_576

/** The maximum number of `beside` files in one `create` call. Each costs a request. */
export const PLACE_BESIDE_MAX = 8

/**
 * How long a connection to one of a name's addresses may take before the next address is tried.
 * Node's default of 500 ms fails on a slow path, and after one lost SYN, which is sent again after
 * a second. A longer time would delay each connection on a LAN whose IPv6 leads nowhere.
 */
export const CONNECTION_ATTEMPT_MS = 1_500
