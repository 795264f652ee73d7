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
