import { TRANSACTION_BYTES_MAX } from '@mycelium/interface'

// ---- the server

/** Watches that wait at one member. */
export const POLLERS_MAX = 16_384

/** Longest that a watch waits before it is told that nothing happened, in milliseconds. */
export const POLL_WAIT_MS_MAX = 60_000

/** Time-to-live leases whose end is proposed in one turn; the others follow in the next. */
export const TTL_ENDS_AT_ONCE_MAX = 256

/** Between two looks at who should vote. */
export const PLAN_EVERY_MS = 1_000

/** Nodes with clients of leases at one leader. */
export const LEASE_CLIENTS_MAX = 2_048

/** Between two looks at time-to-live leases and watches that wait: how late an end may come. */
export const SERVER_TICK_MS = 100

/** Items of one answer; what is left follows with the next question. */
export const RANGE_ITEMS_MAX = 10_000

// ---- the documented places of the state

/** Names and records of fencing leases; only the leader writes here. */
export const LEASES_PREFIX = 'leases/'

/** That leases are granted again after a restore: the floor of its epochs. */
export const LEASES_OPENED_KEY = 'primary/leases'

/** What operators have said about nodes that keep the state. */
export const MEMBERS_PREFIX = 'members/'

// ---- who keeps the state

/** A learner that lacks no more entries may vote: what is missing comes with the next appends. */
export const LEARNER_LAG_MAX = 1_000

/** Learners beside the voters: each costs the leader what a voter costs. Others read by watches. */
export const LEARNERS_MAX = 7

/** Nodes that offer themselves, at the leader. */
export const CANDIDATES_MAX = 256

/** Nodes offer themselves every few seconds; one that has not for so long is away. */
export const CANDIDATE_FRESH_MS = 15_000

/** What members keep there for themselves and each other: `mycelium kv`. */
export const KV_PREFIX = 'kv/'

/** One record a node: where it is and what it can. */
export const NODES_PREFIX = 'nodes/'

/** Instances of services: `services/<service>/<node>/<name>`. */
export const SERVICES_PREFIX = 'services/'

/** Settings of the network. */
export const CONFIG_PREFIX = 'config/'

/** What is to run where. */
export const PLACEMENT_PREFIX = 'placement/'

/** Facts of the identity package: `facts/<issuer>/<number>`. */
export const FACTS_PREFIX = 'facts/'

/**
 * A signed record with all around it: as long as a value may be would be too long for a registry.
 */
export const RECORD_BYTES_MAX = 65_536

// ---- what the state holds

/**
 * Bytes of all current keys and values, and {@link ITEM_OVERHEAD_BYTES} for each. More: a network
 * with more things in it. Fewer: every member holds all of it in memory, and a member that was away
 * for long is sent all of it.
 */
export const QUOTA_BYTES: number = 64 * 2 ** 20

/**
 * What an item costs beside its key and value, in the quota. About what V8 takes for the objects
 * that hold it, so that the quota bounds memory also where values are small.
 */
export const ITEM_OVERHEAD_BYTES = 256

/**
 * Revisions of history. More: watches resume after longer breaks, and pages of long ranges stay
 * readable for longer. Fewer: less memory, and smaller snapshots. At 100 changes a second it is 100
 * seconds: many times what a change of leader or a restart of a node takes.
 */
export const HISTORY_REVISIONS_MAX = 10_000

/** Bytes of the same history: keys, values and {@link CHANGE_OVERHEAD_BYTES} of every change. */
export const HISTORY_BYTES_MAX: number = 16 * 2 ** 20

/** What a change costs beside its key and value, in the history and in one revision. */
export const CHANGE_OVERHEAD_BYTES = 64

/**
 * Bytes of all changes of one revision, counted as in the history: what deletes more at once is
 * refused. So one entry of the log is applied in milliseconds, and the changes of one revision fit
 * into one answer. Some 20,000 keys of 40 bytes can be deleted at once.
 */
export const REVISION_BYTES_MAX: number = 2 * 2 ** 20

/** Keys that one revision changes, and that hang on one lease: a bound that follows from the one
 * before. */
export const CHANGES_MAX: number = Math.floor(REVISION_BYTES_MAX / (CHANGE_OVERHEAD_BYTES + 1))

/** Batches in one answer to a watch. */
export const CHANGE_BATCHES_MAX = 1_024

/** Time-to-live leases: several for each of a thousand nodes. */
export const LEASES_MAX = 16_384

/**
 * Ends of them that the leader counts. Above, those that were revoked before their end are
 * forgotten: twice as many, so that this is done once in as many grants.
 */
export const TTL_CLOCKS_MAX: number = 2 * LEASES_MAX

/**
 * Clients that are remembered, so that what they repeat is executed once. Above, the one that was
 * silent for longest is forgotten, and must open another session.
 */
export const SESSIONS_MAX = 4_096

/** Operations of one session whose results are kept; also how many a client may have under way. */
export const SESSION_RESULTS_MAX = 1_024

/** Results of all sessions. Above, the one that was silent for longest of those with results is
 * forgotten. */
export const RESULTS_MAX = 262_144

/**
 * Highest generation. A restore begins a new one, and takes the seconds since 1970 for its number:
 * then no two are the same, and what follows is true until 2106.
 */
export const GENERATION_MAX: number = 2 ** 32 - 1

/**
 * Epochs of fencing leases and ids of time-to-live leases begin with the generation times this.
 * Nobody grants so many in a second, so a later generation begins above all that earlier ones have
 * given, also those that the restored state knows nothing of. Both have 64 bits.
 */
export const EPOCHS_PER_GENERATION: bigint = 2n ** 32n

/** The same for ids of sessions, which are indexes of entries above it: 53 bits are enough. */
export const SESSIONS_PER_GENERATION: number = 2 ** 20

/**
 * The same for revisions. Counted from the state that is restored they would come again when it is
 * restored twice.
 */
export const REVISIONS_PER_GENERATION: number = 2 ** 20

/** One part of a snapshot, about. */
export const SNAPSHOT_PART_BYTES: number = 64 * 1_024

/**
 * A whole snapshot: quota, history, sessions and leases have room, and `@mycelium/raft` takes it.
 */
export const SNAPSHOT_BYTES_MAX: number = 256 * 2 ** 20

// ---- key spaces

export const SPACES_MAX = 16

/** Of what stands in one, with {@link ITEM_OVERHEAD_BYTES} for each item. */
export const SPACE_ITEM_BYTES_MAX: number = 64 * 2 ** 20

/** The same with its history, of which the oldest is forgotten above. */
export const SPACE_BYTES_MAX: number = 80 * 2 ** 20

/** Of all: two that are full, a few small ones, and the rest of the state fit a snapshot. */
export const SPACES_BYTES_MAX: number = 164 * 2 ** 20

/** One change: a value of 1.5 MiB as etcd takes it, and what is around it. A message holds it. */
export const SPACE_CHANGE_BYTES_MAX: number = 1_600 * 1_024

/** Compares, and steps of each branch, of one transaction; and transactions within each other. */
export const SPACE_STEPS_MAX = 128
export const SPACE_DEPTH_MAX = 64

/** That of etcd. */
export const SPACE_TTL_SECONDS_MAX = 9_000_000_000

/** So long the leader believes that a node knows key spaces, and that it does not. */
export const ABLE_FRESH_MS = 15_000
export const UNABLE_FRESH_MS = 2_000

// ---- what travels

/** One message between a client and a member, as `MessageTransport` bounds it. */
export const MESSAGE_BYTES_MAX: number = 4 * 2 ** 20

/** Requests in one message. */
export const REQUESTS_MAX = 1_024

/** An operation: what a transaction may hold, and what frames it. */
export const OPERATION_BYTES_MAX: number = TRANSACTION_BYTES_MAX + 16 * 1_024

/** Name of a node, and of a node with its disk. */
export const MEMBER_NAME_BYTES_MAX = 128

/** Name of a Raft group. */
export const GROUP_BYTES_MAX = 128

/** Why something was denied or refused, in words: it may name a key. */
export const REASON_BYTES_MAX = 2_048

/** Members of one view. */
export const MEMBERS_MAX = 1_024

// ---- the client

/**
 * Operations of one client under way. More: more in one round trip. Fewer: less is in doubt when a
 * leader is lost. All of them may be kept as results at the server: {@link SESSION_RESULTS_MAX}.
 */
export const SESSION_WINDOW = 256

/** Calls of one kind that wait in one client, above those under way. */
export const CALLS_WAITING_MAX = 8_192

/** Messages under way with calls of one kind: while one is at the disk, another is on its way. */
export const BATCHES_UNDER_WAY = 2

/** How long a call is repeated: longer than elections and restarts take, shorter than patience. */
export const CALL_TIMEOUT_MS = 10_000

/**
 * First pause between two asks who leads, when nobody knew; and between copies of what was refused
 * because the leader was busy. A round trip in a local network is shorter.
 */
export const PAUSE_MS_MIN = 10

/** Longest of these pauses: what nobody answers for seconds costs two or three asks in each. */
export const PAUSE_MS_MAX = 500

/**
 * A pause is this share of the time that the search has taken: a new leader is found at most by
 * this share later than it was there, and the asks grow with the logarithm of that time.
 */
export const PAUSE_SHARE: number = 1 / 8

/** Who has not answered for so long who leads is not waited for: the next one is asked as well. */
export const ASK_PATIENCE_MS = 50

/** An ask who leads is given up after so long. */
export const ASK_TIMEOUT_MS = 2_000

/**
 * A leader that owes an answer for so long may be frozen: the others are asked who leads. Longer
 * than a commit takes on a slow disk; asking is cheap, and changes nothing if it leads still.
 */
export const LEADER_SILENT_MS = 250

/**
 * Answers that owe so long are lost, whatever the connection says: what was asked is repeated. It
 * has to be longer than any commit takes, or load would only make more of it.
 */
export const BATCH_TIMEOUT_MS = 4_000

/** Longest that one poll of a watch waits. */
export const POLL_WAIT_MS = 30_000

/** A poll is given up so long after it should have been answered. */
export const POLL_GRACE_MS = 5_000

/** Watches of one client that wait at members at once: see `PrimaryClientInit.pollsMax`. */
export const POLLS_UNDER_WAY = 24

/**
 * Watches above {@link POLLS_UNDER_WAY} look for changes once in this time, all in one message.
 * Longer: changes come later. Shorter: more messages, most of them about nothing.
 */
export const POLL_EVERY_MS = 200

/** Watches of one client. */
export const WATCHES_MAX = 4_096

/**
 * So many batches in one answer did not happen just now: the member that tells them was cut off
 * itself. Like all history they come at the pace of the reader.
 */
export const WATCH_BURST_BATCHES = 256

/** Bytes of keys and values that wait for the reader of one watch. */
export const WATCH_UNREAD_BYTES_MAX: number = 16 * 2 ** 20

/** Voters at most, unless told otherwise: they bear the loss of two. */
export const VOTERS_MAX = 5

/** A node that keeps the state tells the leader again that it is there. */
export const ATTACH_EVERY_MS = 5_000

/** A node that knows no group asks again. */
export const SEARCH_EVERY_MS = 250

/** Bound on one question of it. */
export const SEARCH_TIMEOUT_MS = 5_000

/** State, history and sessions; a longer file is none of ours. */
export const BACKUP_BYTES_MAX: number = 512 * 2 ** 20

/** Longest text in a record of the registry: a relayed multiaddr has about 200 characters. */
export const RECORD_TEXT_CHARS_MAX = 512

/** Longest list in a record of the registry. */
export const RECORD_LIST_MAX = 64

/** A mirror that could not read tries again. */
export const MIRROR_RETRY_MS = 500

// ---- links of lease clients

/** Between two signs of life on a link: what got lost is noticed after so long. */
export const LEASE_BEAT_MS = 500

/**
 * A member that has not answered a hello for so long does not lead, or is frozen. Some beats: one
 * of them may be lost.
 */
export const LEASE_LINK_TIMEOUT_MS = 1_600

/** How long the first answer of a member is waited for. */
export const LEASE_WELCOME_MS = 300

/** A client that was silent for so long is gone: nobody waits for what it asked. */
export const LEASE_SILENT_MS = 10_000

// ---- the third voter

/** Places of a list that count. */
export const PLACES_MAX = 16

/** Between two reads of a working witness. Its loss must be reported within 30 s. */
export const LOOK_EVERY_MS = 20_000

/** Only a write shows that a place is full. More often would keep the disks of a NAS awake. */
export const PROBE_EVERY_MS = 3_600_000

/** First pause before a place is asked again; it doubles up to the second. */
export const PLACE_PAUSE_MS_MIN = 100
export const PLACE_PAUSE_MS_MAX = 2_000

/** A place that owes an answer for so long is not counted on; the answer is still waited for. */
export const PLACE_SILENT_MS = 2_000

/** A check waits for the other machine's word too, which may be that the place is silent. */
export const PLACE_CHECK_MS_MAX: number = PLACE_SILENT_MS + 500

/** One stamp that is missed proves nothing: an older write may have landed late. */
export const PROBE_DOUBTS_MAX = 3

/** A disk that has stored nothing for so long is not counted on. */
export const DISK_STUCK_MS = 2_000

/** Then its machine asks the other to lead. Cards pause for some seconds, and go on. */
export const DISK_STUCK_MS_MAX = 10_000

/**
 * A keeper whose log has stored nothing for this long reports a hung disk, and hands over if it
 * leads. Clients are answered meanwhile, so an SD card's pause of some seconds need not count.
 */
export const DISK_HUNG_MS = 5_000

/** One call of a place: longer than sleeping disks take to turn. */
export const PLACE_CALL_MS_MAX = 15_000

/** A place that is of no use for so long gives way to the next: a NAS restarts in less. */
export const PLACE_AWAY_MS_MAX = 600_000

/** Records that are missing for so long are not made again by their holder. */
export const RECORDS_LOST_MS = 5_000

/** Records that one look reads, or makes again. The next goes on from there. */
export const RECORDS_AT_ONCE_MAX = 256

/** Longest that writes wait for the other machine while the vote is given back. */
export const GIVE_BACK_MS = 1_000

/** Longest that a keeper which stops waits until it has given the vote back. */
export const LEAVE_MS_MAX = 2_000

/** What comes within this time from a member that has said good-bye was sent before. */
export const GOOD_BYE_MS = 300

/** More between two ticks is a standstill of this process, and says nothing of others. */
export const TICK_GAP_MS_MAX: number = 3 * SERVER_TICK_MS

/** A new third voter that both do not see within this time is tried at the next place too. */
export const OFFER_PATIENCE_MS = 10_000

/** Between two notes of a keeper that say the same. */
export const NOTE_EVERY_MS = 1_000

/** An older note says nothing. */
export const NOTE_FRESH_MS: number = 3 * NOTE_EVERY_MS

/** Third voters whose newest record a node keeps: two vote at most, the rest is for restarts. */
export const MARKS_MAX = 8

/** What a lease needs to outlast the other machine's death, beside the time of the place. */
export const PAIR_LEASE_BASE_MS = 3_000

/** The time to live of guests' leases, where the place is fast. */
export const PAIR_LEASE_MS_MIN = 3_500
