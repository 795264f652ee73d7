/** The unit in which files count against the limit. It bounds the number of tiny files too. */
export const FILE_UNIT_BYTES: number = 64 * 1_024
/** The largest file. restic's packs have at most 128 MiB, and may exceed that by one blob. */
export const FILE_BYTES_MAX: number = 256 * 2 ** 20
/** The largest lock, key or `config`. Those of restic have a few hundred bytes. */
export const SMALL_FILE_BYTES_MAX = 4_096
/** The most locks. They do not count against the limit, because a full store needs them too. */
export const LOCKS_MAX = 256
/** The part of the limit that only a prune may use, since it writes before it deletes. */
export const PRUNE_SHARE = 0.05
/** Uploads leave this part of the host's disk free, but at most {@link DISK_RESERVE_BYTES}. */
export const DISK_RESERVE_SHARE = 0.05
export const DISK_RESERVE_BYTES: number = 2 * 2 ** 30
/** The age at which the files are counted again, in case the host has removed some. */
export const RECOUNT_MS = 60_000

/** The most connections to a store, and to a tunnel. */
export const CONNECTIONS_MAX = 64
/** The most requests of one connection that are unanswered. Clients send one at a time. */
export const PIPELINED_MAX = 4
/** How long a connection may make no progress. A stalled upload holds its space until then. */
export const IDLE_MS = 120_000
/** The size limit of a request's line and headers. */
export const HEADER_BYTES_MAX = 8_192
