/** The limits of the host. Programs can observe them, so they must be equal on all replicas. */
import { CONNECTIONS_MAX, FIRST_CONNECTION } from '../../constants.ts'

/** The most open descriptors, as by default on Linux. */
export const DESCRIPTORS_MAX = 1_024
/** The most buffers in one read or write, as on Linux. */
export const VECTORS_MAX = 1_024
/** The most subscriptions of one poll, which leaves room for both directions of each descriptor. */
export const SUBSCRIPTIONS_MAX = 4_096
/** The most streams. This also counts those that were reset, until the program closes them. */
export const STREAMS_MAX: number = FIRST_CONNECTION + 2 * CONNECTIONS_MAX

/** The most directory entries of all directories. They lie in the thread's heap. */
export const ENTRIES_MAX = 65_536
/** What a directory entry is charged, for its name and its inode. */
export const ENTRY_BYTES = 512
/** The longest name, the longest path and the most links followed in a path, as on Linux. */
export const NAME_BYTES_MAX = 255
export const PATH_BYTES_MAX = 4_096
export const SYMLINKS_MAX = 40

/** How far each reading advances the clock, so that a loop that waits for the clock ends. */
export const CLOCK_STEP_NS = 1_000n
/**
 * After this many non-blocking calls have found nothing, the next one waits for an input, for at
 * most {@link BUSY_WAIT_NS}. A program that only polls would otherwise never take an input.
 */
export const MISSES_MAX = 1_000
export const BUSY_WAIT_NS = 10_000_000n
