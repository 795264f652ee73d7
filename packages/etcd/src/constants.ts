/** What it says of itself. From 3.5.13 on Kubernetes asks for progress, and reads its cache. */
export const ETCD_VERSION = '3.5.21'

/** Of one request on its way. As in etcd it is more than a change may be. */
export const REQUEST_BYTES_MAX: number = 2 * 2 ** 20

/** Compares, or operations of one branch, as etcd's `--max-txn-ops`. */
export const TXN_OPS_MAX = 128
/** Puts and deletes of one branch with all within it: each is held against each. */
export const TXN_WRITES_MAX = 4_096

/** As etcd has them with its default timeouts: a shorter lease would not outlast an election. */
export const TTL_SECONDS_MIN = 2
export const TTL_SECONDS_MAX = 9_000_000_000

/** Of one server. */
export const WATCHES_MAX = 65_536
export const CONNECTIONS_MAX = 4_096

/** Events of one response, about; those of one revision stay together. Clients take 4 MiB. */
export const WATCH_RESPONSE_BYTES: number = 2 ** 20

/** Between two notes of progress, as kubeadm sets etcd's, and between two looks for a leader. */
export const PROGRESS_EVERY_MS = 5_000

export const HANDSHAKE_MS_MAX = 10_000
/** After so long without a packet the kernel asks whether the client is still there. */
export const KEEP_ALIVE_MS = 30_000
