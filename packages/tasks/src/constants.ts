/** Names that a module exports; see the README. */
export const EXPORT_MEMORY = 'memory'
export const EXPORT_ALLOC = 'alloc'
export const EXPORT_RUN = 'run'

/**
 * Bytes of a module. Larger: more of a language's runtime fits, and reading one holds the event
 * loop for longer, once for each module that is new (about 12 ms per MiB).
 */
export const MODULE_BYTES_MAX: number = 8 * 1024 * 1024

/** Elements of all tables of a module: they lie in the thread's heap, not in its memory. */
export const TABLE_ELEMENTS_MAX = 65_536

/** Of a module: what is read into memory to check it is bounded, many times what compilers emit. */
export const TYPES_MAX = 10_000
export const FUNCTIONS_MAX = 100_000
export const EXPORTS_MAX = 1_000

/** Bytes of an input, and of an output, that any runner may be told to take. */
export const PAYLOAD_BYTES_MAX: number = 64 * 1024 * 1024

/** Milliseconds that any runner may be told to let a task run: an hour. */
export const TIMEOUT_MS_MAX = 3_600_000

/** Characters of what a trap or an engine says, the rest is cut off. */
export const REASON_CHARS_MAX = 256

/** Modules that a runner keeps compiled, whatever their size. */
export const COMPILED_MODULES_MAX = 1_024

/** Version of what workers and those who give them tasks say to each other. */
export const PROTOCOL_VERSION = 1

/** Modules that a worker keeps for each of its channels. Part of the protocol: both ends count. */
export const SHELF_MODULES_MAX = 64
/** Bytes of these; at least the longest module. */
export const SHELF_BYTES_MAX: number = 32 * 1024 * 1024

/** Tasks of one channel that a worker has at a time. */
export const SLOTS_MAX = 1_024
/** Capabilities that a worker offers, or that a task requires. */
export const CAPABILITIES_MAX = 64
/** Capabilities in which a worker specializes. */
export const SPECIALTIES_MAX = 16
/** UTF-8 bytes of the name of a capability. */
export const CAPABILITY_NAME_BYTES_MAX = 64

/** Liars among the workers of a verified task: 31 workers are the most. */
export const LIARS_MAX = 15

/** Bytes of a frame beside its module, input or output. */
export const FRAME_OVERHEAD_BYTES = 16_384
