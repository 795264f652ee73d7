/** Rounds of copying with the guest running before an epoch with which a backup may join. Each
 * round leaves what the guest wrote during it; more rounds do not help a guest that writes faster
 * than memory is copied. */
export const PRECOPY_ROUNDS_MAX = 8

/** Between attempts to reach a backup. A local attempt costs well under a millisecond. */
export const RECONNECT_MS = 250

/** Before an update of the record that failed is tried again. */
export const UPDATE_RETRY_MS = 100

/** How long giving a lease back may take; then it runs out by itself. */
export const RELEASE_MS_MAX = 1_000

/** From epoch to epoch: below, a guest would stand still for most of the time; above, output would
 * wait for longer than anybody does. */
export const INTERVAL_MS_MIN = 5
export const INTERVAL_MS_MAX = 60_000

/** While output waits, a guest that has work goes on for so many times its pause. More: it computes
 * faster. Fewer: clients wait less for a guest that is busy with something else. */
export const BUSY_PAUSES = 8

/** While an epoch is on its way: from look to look at how much waits. Shorter: a guest that writes
 * fast is slowed down sooner. Longer: fewer pages are copied again because they were written again.
 */
export const POLL_INTERVAL_MS = 50

/** Part of the time that looks may take: finding dirty pages costs up to 42 ms per GiB. */
export const LOOKS_PART_MAX: number = 1 / 8

/** Smaller changes of the intensity are no event. */
export const INTENSITY_STEP = 0.05

/** How long a guest may be slowed down to be moved, by how far away its backups are. */
export const CONVERGE_MS = { low: 5_000, medium: 30_000, high: 30_000 } as const

/**
 * An active whose disk files are gone ends when it has had a backup at so many checks in a row. By
 * then that backup has checked its own files, which may have been removed at the same time.
 */
export const PROTECTED_CHECKS_MIN = 4

/** The guard kills a guest so long before the deadline: `kKillLead` in guard.cc. */
export const GUARD_LEAD_MS = 5
