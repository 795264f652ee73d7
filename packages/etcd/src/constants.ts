/**
 * The version that is reported. From 3.5.13 on, Kubernetes requests progress and reads its cache.
 */
export const ETCD_VERSION = '3.5.21'

/** The maximum size of a request on the wire. As in etcd, it exceeds the limit of a write. */
export const REQUEST_BYTES_MAX: number = 2 * 2 ** 20

/** The maximum compares, or operations of one branch, as etcd's `--max-txn-ops`. */
export const TXN_OPS_MAX = 128
/** The maximum puts and deletes of a branch, nested ones included. They are compared pairwise. */
export const TXN_WRITES_MAX = 4_096

/** The minimum lease TTL, as in etcd with default timeouts. Less would not outlast an election. */
export const TTL_SECONDS_MIN = 2
export const TTL_SECONDS_MAX = 9_000_000_000

/** The maximum number of watches on one server. */
export const WATCHES_MAX = 65_536
export const CONNECTIONS_MAX = 4_096

/**
 * The approximate size of a watch response. A revision's events stay together. Clients accept 4
 * MiB.
 */
export const WATCH_RESPONSE_BYTES: number = 2 ** 20

/** The interval of progress notifications, as kubeadm configures etcd, and of leader checks. */
export const PROGRESS_EVERY_MS = 5_000

export const HANDSHAKE_MS_MAX = 10_000
/** The idle time after which the kernel sends TCP keep-alive probes. */
export const KEEP_ALIVE_MS = 30_000
