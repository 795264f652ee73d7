const MIB: number = 2 ** 20

export const STDIN = 0
export const STDOUT = 1
export const STDERR = 2
/** The stream number of a process's first connection. */
export const FIRST_CONNECTION = 3

/** The most undelivered output, and the most unread input, of one stream. */
export const WINDOW_BYTES: number = MIB / 4
/** The most open connections of a process. With their windows, this bounds its buffers. */
export const CONNECTIONS_MAX = 256
/** The largest limit of a process's memory and files together, and its default. */
export const MEMORY_BYTES_MAX: number = 256 * MIB
/** The largest module, before it is prepared. */
export const MODULE_BYTES_MAX: number = 64 * MIB
/** The largest prepared module. Asyncify enlarges the code. */
export const PREPARED_BYTES_MAX: number = 4 * MODULE_BYTES_MAX
/** The largest total of the files with which a process starts, and their largest number. */
export const START_FILES_BYTES_MAX: number = 128 * MIB
export const START_FILES_MAX = 4_096
/** The most arguments or environment variables, and the longest one. */
export const ARGUMENTS_MAX = 256
export const ARGUMENT_CHARS_MAX = 4_096
/** The largest image or snapshot. A snapshot has the memory, and two windows for each stream. */
export const BLOB_BYTES_MAX: number = 512 * MIB

/** The number of replicas of a process, and how many of them must agree. */
export const REPLICA_COUNT = 3
export const QUORUM = 2
/** The most replicas on one node. Each has a thread and a Raft group. */
export const REPLICAS_PER_NODE_MAX = 32
/** The most processes whose output goes to one process. */
export const PIPE_WRITERS_MAX = 8
/** The CPU time that a program may use without waiting for input: by default, and at most. */
export const COMPUTE_MS_DEFAULT = 30_000
export const COMPUTE_MS_MAX = 3_600_000

/** The most bytes of one stream in a message. Two fit into the smallest transport message. */
export const CHUNK_BYTES: number = 24 * 1_024
/** The most input that is kept since the last confirmed snapshot. Further input waits. */
export const BACKLOG_BYTES_MAX: number = 64 * MIB
/** How long a session outlives the last message from its node. */
export const SESSION_SILENCE_MS = 30_000
/** How long a node whose replica was outvoted is chosen last. It equals the bar after a task. */
export const DISTRUST_MS: number = 2 * 86_400_000

/** The form of a process's name, which is also the name of its service. */
export const PROCESS_NAME: RegExp = /^[a-z0-9][a-z0-9-]{0,62}$/
export const PROCESS_ID: RegExp = /^[0-9a-f]{32}$/
/** The name of a blob: `image-HASH`, or `snapshot-POSITION-HASH`. */
export const BLOB_NAME: RegExp = /^(?:image|snapshot-\d+)-[0-9a-f]{64}$/

/** The prefix of all records of processes in a network's shared state. */
export const PROCESSES_PREFIX = 'placement/processes/'
/** The prefix of the process table's records. The rest of a key is the name of its process. */
export const PROCESS_TABLE_PREFIX: string = `${PROCESSES_PREFIX}table/`
