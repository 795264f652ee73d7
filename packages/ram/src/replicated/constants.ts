import { JOIN_PAGES_MAX } from '../constants.ts'

/**
 * The most pages that one update changes (8 MiB). A checkpoint takes no further update once it has
 * this many, so the images of two holders differ in at most {@link JOIN_PAGES_MAX} pages. One
 * atomic checkpoint closes such a gap, whereas a fill would destroy a holder's image for a while.
 */
export const UPDATE_PAGES_MAX: number = JOIN_PAGES_MAX / 2

/** The most calls that wait for a checkpoint. It bounds their memory while there is no standby. */
export const CALLS_WAITING_MAX = 65_536

/** The default TTL. Renewed after a third of it, a lease survives an election of 1 to 2 s. */
export const TTL_MS = 5_000

/** The pause before a member reads again a lease for which it may not wait. */
export const RETRY_MS = 200

/** How often `ready` checks whether this member is a holder. */
export const READY_POLL_MS = 50

/** The first pause before a standby dials again. It doubles up to {@link RETRY_MS}. */
export const REDIAL_MS_MIN = 5

/** How often a primary checks whether a standby is ready for its first checkpoint. */
export const JOIN_LOOK_MS = 25

/**
 * How long updates wait for a standby without a link. Dropping one is cheap, because it dials again
 * and gets only the pages that it has missed.
 */
export const SUSPENDED_MS_MAX = 500

/** How often a primary checks for late standbys while a checkpoint is unacknowledged. */
export const LATE_POLL_MS = 100

/** A standby is late after this many checks without a sign of life, which is half a second. */
export const LATE_POLLS = 5

/** The longest `address` as JSON. With it, a record of 17 holders still fits a lease's 4 KiB. */
export const ADDRESS_BYTES_MAX = 256

/** The most views of one update that replace earlier ones. Each copies all that it replaces. */
export const REPLACING_VIEWS_MAX = 64

/** How long a member waits for the release of its lease, which otherwise expires. */
export const RELEASE_MS_MAX = 1_000

/** The random bytes of an incarnation. It is written with twice as many hexadecimal digits. */
export const INCARNATION_BYTES = 8
