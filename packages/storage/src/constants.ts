/** The block size of `@mycelium/volume`, which keeps a checksum for each block. */
export const BLOCK_BYTES = 4096
/** The length of a chunk's hash, which is a prefix of its SHA-256. */
export const SUM_BYTES = 16
/**
 * The maximum volume size, 4 TiB. That is a million regions, whose numbers the owner and the
 * replicas may hold in memory.
 */
export const VOLUME_BYTES_MAX: number = 2 ** 42
/**
 * The maximum number of replicas of a volume. During a move its record lists up to twice as many,
 * and must still fit in a lease.
 */
export const COPIES_MAX = 5
/** The maximum length of a node's name, as in leases. */
export const NODE_BYTES_MAX = 128
/** The maximum payload of a message. With its header, it fits channels with a 1 MiB limit. */
export const PIECE_BYTES: number = 2 ** 19
/**
 * The most that one request may zero. A disk without holes writes this well within {@link SLOW_MS}.
 */
export const ZEROES_BYTES: number = 2 ** 24
/** The most of a volume that one request for changes covers. Its chunks' bits fill a message. */
export const CHANGES_BYTES: number = 2 ** 38
/** The maximum size of an owner's log of unflushed writes. The owner flushes at half of it. */
export const LOG_BYTES_MAX: number = 32 * 2 ** 20
/**
 * The maximum number of requests in flight from one owner to a replica. It is below the limits of a
 * volume and of a channel.
 */
export const REQUESTS_MAX = 128
/** The maximum number of channels that an engine serves: four for each lease a client can hold. */
export const SESSIONS_MAX = 1024
/**
 * The default timeout after which a replica is dropped from the in-sync set. It is well below
 * Linux's 30 s I/O timeout.
 */
export const SLOW_MS = 5_000
/** The default TTL of a volume's lease. */
export const TTL_MS = 10_000
/** The retry delay after a full disk or a failed record update. */
export const RETRY_MS = 250
/** How long QEMU waits for its NBD server before the guest sees errors: one year. */
export const RECONNECT_SECONDS: number = 365 * 86_400
/** The lowest loan number. Loans range up to twice this, above all other ids in a native thread. */
export const LOAN_MIN: number = 2 ** 48
