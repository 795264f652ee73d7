import { TRANSACTION_BYTES_MAX } from '@mycelium/interface'

// ---- the server

/** The maximum number of long polls that wait at one replica. */
export const POLLERS_MAX = 16_384

/** The longest that a long poll waits before it returns without changes, in ms. */
export const POLL_WAIT_MS_MAX = 60_000

/** The maximum number of TTL lease expiries proposed in one turn. The rest follow in the next. */
export const TTL_ENDS_AT_ONCE_MAX = 256

/** The interval between the leader's checks of who should vote. */
export const PLAN_EVERY_MS = 1_000

/** The maximum number of lease clients at one leader. */
export const LEASE_CLIENTS_MAX = 2_048

/** The interval between checks of TTL leases and long polls. It bounds how late they expire. */
export const SERVER_TICK_MS = 100

/**
 * How long after a tick a message may cause the next. The ticks then fall into step with Raft's
 * heartbeats. A lower value gets there sooner, but causes more ticks under load.
 */
export const EARLY_TICK_MS = 70

/** The maximum number of items in one range response. The client requests the rest. */
export const RANGE_ITEMS_MAX = 10_000

// ---- the key prefixes of the state

/** The names and records of fencing leases. Only the leader writes here. */
export const LEASES_PREFIX = 'leases/'

/** Holds the epoch floor once leases may be granted again after a restore. */
export const LEASES_OPENED_KEY = 'primary/leases'

/** The operators' pins of replicas: promoted, demoted or removed. */
export const MEMBERS_PREFIX = 'members/'

/** The prefixes of the keys that only the leader writes, in key order. */
export const INTERNAL_PREFIXES: readonly string[] = [LEASES_PREFIX, MEMBERS_PREFIX, 'primary/']

// ---- group membership

/** The largest lag, in entries, at which a learner may be promoted. The next appends close it. */
export const LEARNER_LAG_MAX = 1_000

/**
 * The maximum number of learners. Each costs the leader as much as a voter; other nodes use
 * watches.
 */
export const LEARNERS_MAX = 7

/** The maximum number of candidate replicas that the leader tracks. */
export const CANDIDATES_MAX = 256

/** How long a candidate's offer is valid. Nodes repeat it every few seconds. */
export const CANDIDATE_FRESH_MS = 15_000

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

// ---- limits of the state

/**
 * The quota for all current keys and values, with {@link ITEM_OVERHEAD_BYTES} for each. A larger
 * one allows bigger networks, but every replica holds it all in memory, and one that was down for
 * long is sent all of it.
 */
export const QUOTA_BYTES: number = 64 * 2 ** 20

/**
 * What the quota charges for an item besides its key and value. It is about what V8 needs for the
 * item's objects, so the quota bounds memory even when values are small.
 */
export const ITEM_OVERHEAD_BYTES = 256

/**
 * The number of revisions kept as history. More lets watches resume after longer breaks and keeps
 * paged reads valid longer; fewer saves memory and snapshot size. At 100 changes a second it covers
 * 100 s, many times the length of an election or a restart.
 */
export const HISTORY_REVISIONS_MAX = 10_000

/**
 * The maximum size of the history: the keys, values and {@link CHANGE_OVERHEAD_BYTES} of all
 * changes.
 */
export const HISTORY_BYTES_MAX: number = 16 * 2 ** 20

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
 * The maximum number of lease deadlines that the leader tracks before it purges those of revoked
 * leases. It is twice the lease limit, so a purge happens once in that many grants.
 */
export const TTL_CLOCKS_MAX: number = 2 * LEASES_MAX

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
 * The maximum number of results in all sessions. Beyond it the least recently used session with
 * results is evicted.
 */
export const RESULTS_MAX = 262_144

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

/** The approximate size of one snapshot chunk. */
export const SNAPSHOT_PART_BYTES: number = 64 * 1_024

/**
 * The maximum size of a snapshot. It fits quota, history, sessions and leases, and `@mycelium/raft`
 * accepts it.
 */
export const SNAPSHOT_BYTES_MAX: number = 256 * 2 ** 20

// ---- key spaces

export const SPACES_MAX = 16

/** The quota for one key space's current items, with {@link ITEM_OVERHEAD_BYTES} for each. */
export const SPACE_ITEM_BYTES_MAX: number = 64 * 2 ** 20

/** The maximum size of a key space with its history. Beyond it the oldest history is compacted. */
export const SPACE_BYTES_MAX: number = 80 * 2 ** 20

/**
 * The maximum size of all key spaces. Two full ones, a few small ones and the rest fit a snapshot.
 */
export const SPACES_BYTES_MAX: number = 164 * 2 ** 20

/** The maximum size of one change: etcd's 1.5 MiB value plus framing. It fits into one message. */
export const SPACE_CHANGE_BYTES_MAX: number = 1_600 * 1_024

/** The maximum number of comparisons, and of steps in each branch, of one transaction. */
export const SPACE_STEPS_MAX = 128
/** The maximum nesting depth of transactions. */
export const SPACE_DEPTH_MAX = 64

/** The maximum TTL of a key space's lease, the same as etcd's. */
export const SPACE_TTL_SECONDS_MAX = 9_000_000_000

/** How long the leader caches that a node supports key spaces. */
export const ABLE_FRESH_MS = 15_000
/** How long the leader caches that a node does not support key spaces. */
export const UNABLE_FRESH_MS = 2_000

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

/**
 * The maximum number of a client's operations in flight. More fit more into a round trip; fewer
 * leave less in doubt when a leader fails. The server must be able to keep all their results: see
 * {@link SESSION_RESULTS_MAX}.
 */
export const SESSION_WINDOW = 256

/** The maximum number of queued calls of one kind in a client, besides those in flight. */
export const CALLS_WAITING_MAX = 8_192

/**
 * The messages in flight for each kind of call. While one waits for the disk, another is in
 * transit.
 */
export const BATCHES_UNDER_WAY = 2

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

/** How long a leader query may go unanswered before the next node is asked as well. */
export const ASK_PATIENCE_MS = 50

/** The timeout of a leader query. */
export const ASK_TIMEOUT_MS = 2_000

/**
 * How long the leader may owe a response before other nodes are asked who leads, since it may be
 * frozen. It exceeds a commit on a slow disk. Asking is cheap, and harmless if it still leads.
 */
export const LEADER_SILENT_MS = 250

/**
 * The timeout after which a batch counts as lost and is retried, whatever the connection's state.
 * It must exceed any commit, or load would only cause more load.
 */
export const BATCH_TIMEOUT_MS = 4_000

/** The longest that one long poll of a watch waits. */
export const POLL_WAIT_MS = 30_000

/** How long after its due time a long poll is abandoned. */
export const POLL_GRACE_MS = 5_000

/** The number of a client's watches that long-poll at once. See `PrimaryClientInit.pollsMax`. */
export const POLLS_UNDER_WAY = 24

/**
 * The interval at which watches beyond {@link POLLS_UNDER_WAY} poll, all in one message. A longer
 * one delays changes; a shorter one sends more messages, mostly in vain.
 */
export const POLL_EVERY_MS = 200

/** The maximum number of watches of one client. */
export const WATCHES_MAX = 4_096

/**
 * A response with this many batches is a backlog from a replica that was cut off. Like all history,
 * it is delivered at the reader's pace.
 */
export const WATCH_BURST_BATCHES = 256

/** The maximum size of the keys and values buffered for one watch's reader. */
export const WATCH_UNREAD_BYTES_MAX: number = 16 * 2 ** 20

/** The most callers of one process that wait for one lock. */
export const LOCK_CALLERS_MAX = 16_384

/** The most voters that a caller can wait for. */
export const VOTERS_LIMIT = 7

/** The default maximum number of voters. Five tolerate the loss of two. */
export const VOTERS_MAX = 5

/** The interval at which a replica repeats its offer to the leader. */
export const ATTACH_EVERY_MS = 5_000

/** The interval at which a node that knows no group searches for one. */
export const SEARCH_EVERY_MS = 250

/** The timeout of one request of that search. */
export const SEARCH_TIMEOUT_MS = 5_000

/** The maximum size of a backup with state, history and sessions. A longer file cannot be one. */
export const BACKUP_BYTES_MAX: number = 512 * 2 ** 20

/** The longest string in a registry record. A relayed multiaddr has about 200 characters. */
export const RECORD_TEXT_CHARS_MAX = 512

/** The longest list in a registry record. */
export const RECORD_LIST_MAX = 64

// ---- lease client links

/** The heartbeat interval of a link. A lost frame is noticed after this time. */
export const LEASE_BEAT_MS = 500

/**
 * How long a member may leave hellos unanswered before it counts as deposed or frozen. It spans
 * several heartbeats, because one may be lost.
 */
export const LEASE_LINK_TIMEOUT_MS = 1_600

/** How long a client waits for a member's first response. */
export const LEASE_WELCOME_MS = 300

/** The interval of hellos to the voters that do not lead. It is well below `LEASE_SILENT_MS`. */
export const LEASE_GREETING_MS = 3_000

/**
 * The interval of all hellos while a reliable transport has brought every response. None is lost,
 * so one in each `LEASE_SILENT_MS` is enough.
 */
export const LEASE_RELIABLE_BEAT_MS = 6_000

/** How long a client may be silent before it counts as gone and its requests are dropped. */
export const LEASE_SILENT_MS = 10_000

// ---- the witness

/** The maximum number of configured witnesses that are considered. */
export const WITNESSES_MAX = 16

/** Between two reads of a working witness. Its loss must be reported within 30 s. */
export const POLL_INTERVAL_MS = 20_000

/**
 * The interval between write probes. Only a write shows that a witness is full, but more frequent
 * ones would keep a NAS's disks awake.
 */
export const PROBE_EVERY_MS = 3_600_000

/** The initial backoff before a witness is retried. It doubles up to the maximum. */
export const WITNESS_PAUSE_MS_MIN = 100
export const WITNESS_PAUSE_MS_MAX = 2_000

/** How long a witness may owe a response before it counts as unreachable. The call continues. */
export const WITNESS_SILENT_MS = 2_000

/**
 * The timeout of a check. It also waits for the other machine, which may report a silent witness.
 */
export const WITNESS_CHECK_MS_MAX: number = WITNESS_SILENT_MS + 500

/**
 * The number of missed stamps that proves separate copies. One proves nothing, since an older write
 * may land late.
 */
export const PROBE_DOUBTS_MAX = 3

/**
 * How long the leader of a pair, whose disk hangs, waits for the other machine to take the
 * witness's vote before it hands over. An older release takes it only from a silent machine.
 */
export const HAND_OVER_PATIENCE_MS = 3_000

/**
 * How long a replica's log may store nothing before it reports a hung disk to operators. An SD
 * card's pause of a few seconds need not count.
 */
export const DISK_HUNG_MS = 5_000

/** The timeout of one call to a witness. It is longer than sleeping disks take to spin up. */
export const WITNESS_CALL_MS_MAX = 15_000

/** How long a witness may be unusable before the next one replaces it. A NAS restarts in less. */
export const WITNESS_AWAY_MS_MAX = 600_000

/** How long records may be missing before it is clear that their holder will not recreate them. */
export const RECORDS_LOST_MS = 5_000

/** The maximum number of records that one poll reads or recreates. The next poll continues. */
export const RECORDS_AT_ONCE_MAX = 256

/** The longest that writes wait for the other machine while the vote is being released. */
export const GIVE_BACK_MS = 1_000

/** The longest that a stopping replica waits to release the vote. */
export const LEAVE_MS_MAX = 2_000

/** How long a heartbeat or its response may be overdue before the sender's machine is probed. */
export const MACHINE_QUIET_MS = 30

/** The unanswered probes after which a machine is down: 250 ms after its last message. */
export const MACHINE_PROBES = 3

/**
 * How long the follower of a pair waits after probes have found the leader's machine down. If only
 * the link is cut, the leader finds the same, and takes the witness's vote in this time.
 */
export const LEADER_HEAD_START_MS = 100

/** Messages that arrive this soon after a member's goodbye count as sent before it. */
export const GOOD_BYE_MS = 300

/** A longer gap between ticks means that this process was paused, and says nothing about others. */
export const TICK_GAP_MS_MAX: number = 3 * SERVER_TICK_MS

/** How long both machines get to see a new witness voter before the next witness is tried too. */
export const OFFER_PATIENCE_MS = 10_000

/** The interval at which a replica repeats an unchanged note. */
export const NOTE_EVERY_MS = 1_000

/** How long a note is valid. */
export const NOTE_FRESH_MS: number = 3 * NOTE_EVERY_MS

/**
 * The number of witness voters whose newest record a node stores. At most two vote; the rest cover
 * restarts.
 */
export const MARKS_MAX = 8

/**
 * The TTL that a lease needs to survive the other machine's failure, besides the witness's latency.
 */
export const PAIR_LEASE_BASE_MS = 3_000

/** The TTL of VM leases when the witness is fast. */
export const PAIR_LEASE_MS_MIN = 3_500
