export const HOUR_MS = 3_600_000
export const DAY_MS = 86_400_000

/**
 * The maximum number of members. Each checks the votes of all others, so the work per height grows
 * quadratically.
 */
export const MEMBERS_MAX = 31
/**
 * The maximum number of membership changes, after which a new log is needed. Each takes 1 to 5 KiB
 * in memory and in every proof for third parties.
 */
export const MEMBER_CHANGES_MAX = 4_096
/** The maximum size of an encoded entry. */
export const ENTRY_BYTES_MAX = 65_536
export const KEY_CHARS_MAX = 256
/** The maximum number of entries in one height. */
export const BATCH_ENTRIES_MAX = 1_024
export const BATCH_BYTES_MAX = 1_048_576
/** The maximum number of views in one height. With 31 members, the last one's proof takes 1 MiB. */
export const VIEWS_MAX = 700
/**
 * The message size that a member's transport must carry, 2.5 MiB: a batch, its approvals and a
 * proof.
 */
export const CONSENSUS_MESSAGE_BYTES = 2_621_440
/** The maximum size of the application data in a genesis. */
export const GENESIS_DATA_BYTES_MAX = 1_048_576

export const VIEW_MS_DEFAULT = 1_000
export const VIEW_MS_MAX = 30_000
/** How far the time of a proposal may differ from a voter's clock. */
export const CLOCK_TOLERANCE_MS = 600_000
/**
 * The maximum number of changes that one signature approves. An entry needs a quorum of such lists.
 */
export const TURN_CHANGES_MAX = 128
/** The maximum size of a batch's approvals. One entry needs 90 KiB at worst. */
export const APPROVALS_BYTES_MAX = 262_144
export const PROPOSAL_MS_DEFAULT: number = 7 * DAY_MS
export const PROPOSAL_MS_MAX: number = 30 * DAY_MS
/** The maximum number of pending changes per proposer, and of other entries per sender. */
export const PENDING_MAX = 1_024
export const PENDING_BYTES_MAX = 4_194_304
/** All non-members together get the quota of this many members. */
export const FOLLOWER_SHARES = 8
/**
 * How many keys have their last height remembered. A change older than the oldest is superseded.
 */
export const KEYS_MAX = 65_536
/** The maximum number of seals that the log accepts from one requester per day. */
export const SEALS_MAX = 4_096
/** A seal or evidence starts a new height only if it stays acceptable for this much longer. */
export const GRACE_MS = 600_000
/** How long evidence and final results are accepted. */
export const EVIDENCE_DAYS = 30
/** How many trust events are kept per member, enough to explain a rise from 10 to 1,000. */
export const TRUST_POINTS_MAX = 1_024
/** The maximum number of heights in one catch-up response. */
export const CATCH_UP_HEIGHTS_MAX = 64
/**
 * The snapshot interval. A restart reads the snapshot, then at most this much log plus one write.
 */
export const SNAPSHOT_HEIGHTS = 1_024
export const SNAPSHOT_BYTES = 4_194_304
/** How many messages of one peer are read during one write. Further ones are dropped. */
export const TURN_MESSAGES_MAX = 1_024

/** The maximum size of a command as JSON, and of all commands in one change, which is an entry. */
export const COMMAND_BYTES_MAX = 60_000
/** The maximum number of calls that wait in a service. */
export const SUBMISSIONS_MAX = 1_024
/** The maximum size of a service's state as JSON. By default, each change copies all of it. */
export const STATE_BYTES_MAX = 4_194_304
/** How deep a command or a state may nest. No member's stack may decide whether it is valid. */
export const JSON_DEPTH_MAX = 64
/** After how many heights a service saves its state. A restart applies at most this many again. */
export const STATE_SAVE_HEIGHTS = 128
/** How often a group may be founded again. The name of its latest log has each earlier end. */
export const REFOUNDINGS_MAX = 8
/** The bounds of the send queue for one peer of `peerTransport`. Further messages are dropped. */
export const SEND_QUEUE_MAX = 4_096
export const SEND_QUEUE_BYTES_MAX: number = 4 * CONSENSUS_MESSAGE_BYTES
