/** Disks of a NAS that sleep take some seconds to spin up. */
export const TIMEOUT_MS_DEFAULT = 10_000
/** An hour; far below what a timer takes. */
export const TIMEOUT_MS_MAX = 3_600_000
/** Calls under way at one opened place: a file for each of 1,000 nodes. */
export const CALLS_MAX = 1_024
/** Characters of a URL, and of each half of a log-in. */
export const TEXT_LENGTH_MAX = 2_048
/** Processes of one folder that were killed, and that a dead mount does not let go. */
export const PROCESSES_MAX = 4
/** Connections to one server; further requests wait. */
export const CONNECTIONS_MAX = 16
/** Of a request on a connection that the server had just closed. */
export const TRIES_MAX = 5
/** Of a request to a bucket that is busy. The pauses between them add up to 1.6 to 3.2 s. */
export const BUSY_TRIES_MAX = 7
/** Names of a race. A flaw that shows at one name in ten passes one race in 200. */
export const RACE_NAMES_DEFAULT = 50
/** Who create one name at once, at each machine. At SeaweedFS 4.18 the last of 8 waits 12 s. */
export const RACE_WRITERS_COUNT = 2
/** Names that are raced for at once: their writers have a connection each. */
export const RACE_LANES_COUNT = 8
