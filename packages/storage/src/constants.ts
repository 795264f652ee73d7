/** That of `@mycelium/volume`, which keeps a sum of each. */
export const BLOCK_BYTES = 4096
/** Of the hash of a chunk: the beginning of its SHA-256. */
export const SUM_BYTES = 16
/** 4 TiB: a million regions, whose numbers owner and copies may have in memory. */
export const VOLUME_BYTES_MAX: number = 2 ** 42
/** Of a volume. While they are replaced its record has twice as many, and must fit a lease. */
export const COPIES_MAX = 5
/** Of the name of a node, as leases have it. */
export const NODE_BYTES_MAX = 128
/** Data in one message: with its head it fits channels that take 1 MiB. */
export const PIECE_BYTES: number = 2 ** 19
/** Zeroes in one request: a disk without holes writes so many well within {@link SLOW_MS}. */
export const ZEROES_BYTES: number = 2 ** 24
/** Writes that an owner keeps until they are flushed. It flushes by itself at half of it. */
export const LOG_BYTES_MAX: number = 32 * 2 ** 20
/** Requests that a copy has of one owner at a time: below what a volume and a channel take. */
export const REQUESTS_MAX = 128
/** Channels that an engine serves at once: four for each lease that a client can hold. */
export const SESSIONS_MAX = 1024
/** A copy that needs longer is left behind: well below the 30 s after which Linux gives up. */
export const SLOW_MS = 5_000
/** Of the lease of a volume, unless the caller says otherwise. */
export const TTL_MS = 10_000
/** Between two tries of a full disk, or of a record that could not be written. */
export const RETRY_MS = 250
/** How long QEMU waits for its NBD server before the guest sees errors: a year. */
export const RECONNECT_SECONDS: number = 365 * 86_400
/** Numbers of loans lie from here to twice as much: above all other names in a native thread. */
export const LOAN_MIN: number = 2 ** 48
