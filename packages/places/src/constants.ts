/** The default timeout of a call. The sleeping disks of a NAS take seconds to spin up. */
export const TIMEOUT_MS_DEFAULT = 10_000
/** The maximum timeout: an hour, far below the limit of a timer. */
export const TIMEOUT_MS_MAX = 3_600_000
/** The most calls in progress per opened witness: enough for a file for each of 1,000 nodes. */
export const CALLS_MAX = 1_024
/** The maximum length of a URL, a user name and a password. */
export const TEXT_LENGTH_MAX = 2_048
/** The most killed helper processes per directory that may still be stuck on a hung mount. */
export const PROCESSES_MAX = 4
/** The maximum number of connections to one server. Further requests wait. */
export const CONNECTIONS_MAX = 16
/** The maximum number of attempts when the server has just closed the connection. */
export const TRIES_MAX = 5
/** The maximum number of attempts on a busy bucket. The pauses add up to 1.6 to 3.2 s. */
export const BUSY_TRIES_MAX = 7
/**
 * The default number of names in a race. A flaw that hits one name in ten passes one race in 200.
 */
export const RACE_NAMES_DEFAULT = 50
/** The number of writers per machine and name. With 8, the last waits 12 s on SeaweedFS 4.18. */
export const RACE_WRITERS_COUNT = 2
/** The number of names raced for at once, so that each writer has its own connection. */
export const RACE_LANES_COUNT = 8
/** The default timeout of a call to a file store: enough for 16 MiB at 30 kB/s. */
export const STORE_TIMEOUT_MS_DEFAULT = 600_000
/** How long a file store repeats a failing call by default. It outlasts a restart of a router. */
export const STORE_RETRY_MS_DEFAULT = 600_000
/** The most bytes that a file store reads or writes in one call, and the size of a listing. */
export const STORE_FILE_BYTES_MAX: number = 512 * 2 ** 20
