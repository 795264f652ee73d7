/**
 * Bytes of UTF-8 of one key of a `KeyValueState`. Longer: names may nest deeper. Shorter: 128 of
 * them weigh less in one transaction. A long path of a file still fits.
 */
export const KEY_BYTES_MAX = 1_024

/**
 * Bytes of UTF-8 of the bounds `start` and `end` of a range: they need not be keys, and the first
 * place after the longest key is that key with one zero byte.
 */
export const RANGE_BOUND_BYTES_MAX: number = KEY_BYTES_MAX + 1

/** Bytes of one value: the state is for facts about things, not for the things. */
export const VALUE_BYTES_MAX: number = 1_024 * 1_024

/** Mutations in each branch of a transaction. */
export const TRANSACTION_MUTATIONS_MAX = 128

/** Compares of a transaction. */
export const TRANSACTION_COMPARES_MAX = 128

/**
 * Bytes of a transaction: keys, bounds of ranges and values of its compares and both branches,
 * without framing. One value of the longest and half as much beside it: an entry of a replicated
 * log that holds up the ones behind it for some 15 ms at 1 Gbit/s.
 */
export const TRANSACTION_BYTES_MAX: number = 1_536 * 1_024

/** Items of one page of a range where the caller names no limit. */
export const RANGE_LIMIT_DEFAULT = 1_000

/** Items of one page of a range that a caller may ask for. */
export const RANGE_LIMIT_MAX = 10_000

/** Bytes of keys and values in one page of a range, unless its one item is longer. */
export const RANGE_BYTES_MAX: number = 1_024 * 1_024

/**
 * Batches with changes that a watch keeps for its reader. More: a reader may pause for longer.
 * Fewer: one that never comes back costs less memory.
 */
export const WATCH_UNREAD_MAX = 1_024

/** Shortest time to live of a lease for keys: several times a change of leader. */
export const KV_TTL_MS_MIN = 1_000

/** Longest time to live of a lease for keys: what nobody keeps alive is gone after a day. */
export const KV_TTL_MS_MAX = 86_400_000

/** Operations that a `BlockVolume` takes at once: the queue of one fast disk. */
export const VOLUME_OPERATIONS_MAX = 256

/** Entries of one answer of `extents`: some 100 KiB. */
export const VOLUME_EXTENTS_MAX = 4_096

/** Characters of a path at a `Place`: with a suffix it is still a name that any disk takes. */
export const PLACE_PATH_LENGTH_MAX = 240

/** Bytes of a file at a `Place`, which is held in memory whole. */
export const PLACE_FILE_BYTES_MAX = 1_048_576

/** Files by which one creation knows its folder: each is a request. */
export const PLACE_BESIDE_MAX = 8
