export const HOUR_MS = 3_600_000
export const DAY_MS = 86_400_000

/** Every member checks the votes of all others: the work of a height grows with the square. */
export const MEMBERS_MAX = 31
/** Each stays in memory and in every proof for outsiders, at 1 to 5 KiB. Then: a new log. */
export const MEMBER_CHANGES_MAX = 4_096
/** An entry as it is encoded. */
export const ENTRY_BYTES_MAX = 65_536
export const KEY_CHARS_MAX = 256
/** Entries of one height, and their bytes. */
export const BATCH_ENTRIES_MAX = 1_024
export const BATCH_BYTES_MAX = 1_048_576
/** Views of one height. The proof of the last has 1 MiB with 31 members. */
export const VIEWS_MAX = 700
/** What the transport of a member must carry: a batch, its approvals and a proof. 2.5 MiB. */
export const CONSENSUS_MESSAGE_BYTES = 2_621_440
/** What founders may hand to a log. */
export const GENESIS_DATA_BYTES_MAX = 1_048_576

export const VIEW_MS_DEFAULT = 1_000
export const VIEW_MS_MAX = 30_000
/** How far the time of a proposal may be from the clock of who votes for it. */
export const CLOCK_TOLERANCE_MS = 600_000
/** Changes that a member approves with one signature. An entry needs a quorum of such lists. */
export const TURN_CHANGES_MAX = 128
/** Approvals of one batch. One entry needs 90 KiB at worst. */
export const APPROVALS_BYTES_MAX = 262_144
export const PROPOSAL_MS_DEFAULT: number = 7 * DAY_MS
export const PROPOSAL_MS_MAX: number = 30 * DAY_MS
/** Changes that wait for each proposer; as many other entries for each sender. */
export const PENDING_MAX = 1_024
export const PENDING_BYTES_MAX = 4_194_304
/** All who are no members have together the room of so many. */
export const FOLLOWER_SHARES = 8
/** Keys whose last height is known. A change that is older than the oldest is superseded. */
export const KEYS_MAX = 65_536
/** Seals of one asker that the log takes within a day. */
export const SEALS_MAX = 4_096
/** A seal or evidence begins a height only if the log takes it for so much longer. */
export const GRACE_MS = 600_000
/** Evidence and final results are accepted for so long. */
export const EVIDENCE_DAYS = 30
/** Enough to explain the way from 10 to 1,000. */
export const TRUST_POINTS_MAX = 1_024
/** Heights in one answer to a node that is behind. */
export const CATCH_UP_HEIGHTS_MAX = 64
/** A restart reads the snapshot and no more of the log than this, and one write. */
export const SNAPSHOT_HEIGHTS = 1_024
export const SNAPSHOT_BYTES = 4_194_304
/** Messages of one peer that are read while one write lasts; more are lost. */
export const TURN_MESSAGES_MAX = 1_024
