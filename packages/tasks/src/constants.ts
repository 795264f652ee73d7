/** The names that a task module must export. See the README. */
export const EXPORT_MEMORY = 'memory'
export const EXPORT_ALLOC = 'alloc'
export const EXPORT_RUN = 'run'

/**
 * The maximum size of a module, in bytes. A larger limit fits more of a language's runtime, but
 * parsing a new module blocks the event loop for about 12 ms per MiB.
 */
export const MODULE_BYTES_MAX: number = 8 * 1024 * 1024

/** The maximum total of table elements. Tables use the thread's heap, not the module's memory. */
export const TABLE_ELEMENTS_MAX = 65_536

/** Per-module limits that bound the memory used for checking. Compilers emit far fewer. */
export const TYPES_MAX = 10_000
export const FUNCTIONS_MAX = 100_000
export const EXPORTS_MAX = 1_000

/** The highest input or output limit that a runner can be configured with, in bytes. */
export const PAYLOAD_BYTES_MAX: number = 64 * 1024 * 1024

/** The highest time limit that a runner can be configured with: one hour. */
export const TIMEOUT_MS_MAX = 3_600_000

/** The length to which trap and engine messages are truncated, in characters. */
export const REASON_CHARS_MAX = 256

/** The maximum number of compiled modules that a runner caches, whatever their size. */
export const COMPILED_MODULES_MAX = 1_024

/** The version of the protocol between dispatchers and workers. */
export const PROTOCOL_VERSION = 1

/** The purpose of the channels that carry tasks by hash, for which a worker has other limits. */
export const MANIFESTS_PURPOSE = 'tasks/manifests/1'
/** The prefix of the purpose of the channels that carry their blobs. */
export const BLOBS_PREFIX = 'task-blobs/'

/** How many modules a worker caches per channel. Part of the protocol: both ends track it. */
export const MODULE_CACHE_ENTRIES_MAX = 64
/** The total size of those modules, in bytes. It must fit the largest module. */
export const MODULE_CACHE_BYTES_MAX: number = 32 * 1024 * 1024

/** The maximum number of concurrent tasks per channel on a worker. */
export const SLOTS_MAX = 1_024
/** The maximum number of capabilities that a worker offers or a task requires. */
export const CAPABILITIES_MAX = 64
/** The maximum number of capabilities in which a worker specializes. */
export const SPECIALTIES_MAX = 16
/** The maximum length of a capability name, in UTF-8 bytes. */
export const CAPABILITY_NAME_BYTES_MAX = 64

/** The most Byzantine workers (f) that a verified task can tolerate, using 31 workers. */
export const LIARS_MAX = 15

/** The bytes allowed in a frame in addition to its module, input or output. */
export const FRAME_OVERHEAD_BYTES = 16_384

/** The largest module or input that travels by hash. It also bounds all inputs, and all outputs. */
export const BLOB_BYTES_MAX: number = 256 * 1024 * 1024
/** The most input files and the most output files of a WASI task, and their longest path. */
export const FILES_MAX = 1_024
export const PATH_BYTES_MAX = 1_024
/** The most arguments or environment variables of a WASI task, and the longest one. */
export const ARGUMENTS_MAX = 256
export const ARGUMENT_BYTES_MAX = 4_096
/** How much of the end of a WASI task's standard error is kept. */
export const ERROR_BYTES_MAX = 4_096

/** The prefix of the grants to submit tasks in the shared state, and that of guests' grants. */
export const GRANTS_PREFIX = 'placement/task-grants/'
export const GUEST_GRANTS_PREFIX: string = `${GRANTS_PREFIX}guests/`
/**
 * Where guests and pods submit tasks. No real network uses the address (RFC 2544), and the imports
 * of bridges, which share its /16, never end in 255.
 */
export const TASK_API = {
  name: 'mycelium-tasks.internal',
  address: '198.19.0.255',
  port: 80,
} as const
