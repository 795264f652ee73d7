/** The constants that several files share. One that a single file uses is in that file. */
import { TRANSACTION_BYTES_MAX } from '@mycelium/interface'

// ---- the server

/** The maximum number of long polls that wait at one replica. */
export const POLLERS_MAX = 16_384

/** The longest that a long poll waits before it returns without changes, in ms. */
export const POLL_WAIT_MS_MAX = 60_000

/** The maximum number of lease clients at one leader. */
export const LEASE_CLIENTS_MAX = 2_048

/** The interval between checks of TTL leases and long polls. It bounds how late they expire. */
export const SERVER_TICK_MS = 100

// ---- the key prefixes of the state

/** The names and records of fencing leases. Only the leader writes here. */
export const LEASES_PREFIX = 'leases/'

/** Holds the epoch floor once leases may be granted again after a restore. */
export const LEASES_OPENED_KEY = 'primary/leases'

/** The operators' pins of replicas: promoted, demoted or removed. */
export const MEMBERS_PREFIX = 'members/'

/** The prefixes of the keys that only the leader writes, in key order. */
export const INTERNAL_PREFIXES: readonly string[] = [LEASES_PREFIX, MEMBERS_PREFIX, 'primary/']

/** The keys of users, which `mycelium kv` reads and writes. */
export const KV_PREFIX = 'kv/'

/** One record for each node, with its addresses and capabilities. */
export const NODES_PREFIX = 'nodes/'

/** Service instances: `services/<service>/<node>/<name>`. */
export const SERVICES_PREFIX = 'services/'

/** The network's settings. */
export const CONFIG_PREFIX = 'config/'

/** The names of nodes, below it in `by-id/<node>`, `by-name/<name>` and `former/<node>`. */
export const MACHINES_PREFIX = 'config/machines/'

/** The records of what should run where. */
export const PLACEMENT_PREFIX = 'placement/'

/** Facts of the identity package: `facts/<issuer>/<number>`. */
export const FACTS_PREFIX = 'facts/'

/**
 * The maximum size of a signed record with its envelope. The value limit is too large for a
 * registry.
 */
export const RECORD_BYTES_MAX = 65_536

/** The longest list in a registry record. */
export const RECORD_LIST_MAX = 64

// ---- group membership

/** The largest lag, in entries, at which a learner may be promoted. The next appends close it. */
export const LEARNER_LAG_MAX = 1_000

/**
 * The maximum number of learners. Each costs the leader as much as a voter; other nodes use
 * watches.
 */
export const LEARNERS_MAX = 7

/** The default maximum number of voters. Five tolerate the loss of two. */
export const VOTERS_MAX = 5

// ---- limits of the state

/**
 * What the quota charges for an item besides its key and value. It is about what V8 needs for the
 * item's objects, so the quota bounds memory even when values are small.
 */
export const ITEM_OVERHEAD_BYTES = 256

/** What a change is charged besides its key and value, in the history and in one revision. */
export const CHANGE_OVERHEAD_BYTES = 64

/**
 * The maximum size of one revision's changes, counted as in the history. A larger deletion is
 * refused, so that a log entry applies in milliseconds and a revision fits into one response. About
 * 20,000 keys of 40 bytes can be deleted at once.
 */
export const REVISION_BYTES_MAX: number = 2 * 2 ** 20

/** The maximum number of keys in one revision or on one lease. It follows from the size limit. */
export const CHANGES_MAX: number = Math.floor(REVISION_BYTES_MAX / (CHANGE_OVERHEAD_BYTES + 1))

/** The maximum number of batches in one response to a watch. */
export const CHANGE_BATCHES_MAX = 1_024

/** The maximum number of TTL leases: several for each of a thousand nodes. */
export const LEASES_MAX = 16_384

/**
 * The maximum number of client sessions, which deduplicate retries. Beyond it the least recently
 * used is evicted, and its client must open another.
 */
export const SESSIONS_MAX = 4_096

/**
 * The number of results kept for one session, which also bounds a client's operations in flight.
 */
export const SESSION_RESULTS_MAX = 1_024

/**
 * The highest generation. A restore starts a new one, numbered by the Unix time in seconds, so no
 * two are equal. That works until 2106.
 */
export const GENERATION_MAX: number = 2 ** 32 - 1

/**
 * Fencing epochs and TTL lease ids (both 64 bits) start at the generation times this. Nobody grants
 * that many in a second, so a later generation starts above everything that earlier ones issued,
 * even what the restored state does not know of.
 */
export const EPOCHS_PER_GENERATION: bigint = 2n ** 32n

/** The same for session ids, which add a log index to this base and fit into 53 bits. */
export const SESSIONS_PER_GENERATION: number = 2 ** 20

/**
 * The same for revisions. If they continued from the restored state, a second restore would repeat
 * them.
 */
export const REVISIONS_PER_GENERATION: number = 2 ** 20

/**
 * The maximum size of a snapshot. It fits quota, history, sessions and leases, and `@mycelium/raft`
 * accepts it.
 */
export const SNAPSHOT_BYTES_MAX: number = 256 * 2 ** 20

// ---- key spaces

export const SPACES_MAX = 16

/** The maximum size of one change: etcd's 1.5 MiB value plus framing. It fits into one message. */
export const SPACE_CHANGE_BYTES_MAX: number = 1_600 * 1_024

/** The maximum TTL of a key space's lease, the same as etcd's. */
export const SPACE_TTL_SECONDS_MAX = 9_000_000_000

/** How long the leader caches that a node supports key spaces. */
export const SUPPORTED_FRESH_MS = 15_000
/** How long the leader caches that a node does not support key spaces. */
export const UNSUPPORTED_FRESH_MS = 2_000

// ---- wire limits

/** The maximum size of a message between a client and a replica, as in `MessageTransport`. */
export const MESSAGE_BYTES_MAX: number = 4 * 2 ** 20

/** The maximum number of requests in one message. */
export const REQUESTS_MAX = 1_024

/** The maximum size of an operation: a full transaction plus its framing. */
export const OPERATION_BYTES_MAX: number = TRANSACTION_BYTES_MAX + 16 * 1_024

/** The maximum size of a node id, and of a Raft id (a node id with a disk id). */
export const MEMBER_NAME_BYTES_MAX = 128

/** The maximum size of a Raft group's name. */
export const GROUP_BYTES_MAX = 128

/** The maximum size of the reason for a denial or refusal, which may quote a key. */
export const REASON_BYTES_MAX = 2_048

/** The maximum number of members in one view. */
export const MEMBERS_MAX = 1_024

// ---- the client

/** The maximum number of queued calls of one kind in a client, besides those in flight. */
export const CALLS_WAITING_MAX = 8_192

/**
 * How long a call is retried: longer than an election or restart, but not longer than users wait.
 */
export const CALL_TIMEOUT_MS = 10_000

/**
 * The initial backoff between leader queries, and between retries at a busy leader. It is longer
 * than a LAN round trip.
 */
export const PAUSE_MS_MIN = 10

/** The maximum backoff. A long outage costs two or three queries a second. */
export const PAUSE_MS_MAX = 500

/**
 * The backoff as a fraction of the time that the search has taken. A new leader is found at most
 * this fraction late, and the number of queries grows logarithmically.
 */
export const PAUSE_SHARE: number = 1 / 8

/** The timeout of a leader query. */
export const ASK_TIMEOUT_MS = 2_000

/**
 * The interval at which watches beyond `pollsMax` poll, all in one message. A longer
 * one delays changes; a shorter one sends more messages, mostly in vain.
 */
export const POLL_EVERY_MS = 200

/** The interval at which a node that knows no group searches for one. */
export const SEARCH_EVERY_MS = 250

// ---- the witness

/** The maximum number of configured witnesses that are considered. */
export const WITNESSES_MAX = 16

/** How long a witness may owe a response before it counts as unreachable. The call continues. */
export const WITNESS_SILENT_MS = 2_000

/**
 * How long the follower of a pair waits after probes have found the leader's machine down. If only
 * the link is cut, the leader finds the same, and takes the witness's vote in this time.
 */
export const LEADER_HEAD_START_MS = 100

/** A longer gap between ticks means that this process was paused, and says nothing about others. */
export const TICK_GAP_MS_MAX: number = 3 * SERVER_TICK_MS

/** How long both machines get to see a new witness voter before the next witness is tried too. */
export const OFFER_PATIENCE_MS = 10_000
