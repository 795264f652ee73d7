/** The default prefix of a channel's purpose. The service name follows it. */
export const PURPOSE_PREFIX_DEFAULT = 'endpoint/'

/** The maximum length of a service name in UTF-8 bytes. It must fit in a purpose of 256 bytes. */
export const SERVICE_NAME_BYTES_MAX = 128

/** The maximum length of a stream's label in UTF-8 bytes. */
export const LABEL_BYTES_MAX = 255

/** The size of a frame header: the type, the flags and the stream ID. */
export const FRAME_HEADER_BYTES = 8

/**
 * The maximum data per frame, which is what Node reads from a socket at once. More would delay
 * other streams; less would need more calls per byte.
 */
export const DATA_BYTES_MAX: number = 64 * 1024

/** The highest stream ID. IDs are never reused, and last nine years at a million per second. */
export const STREAM_ID_MAX: number = 2 ** 48 - 1

/** The initial flow control window of a stream. It is implicit, and so part of the protocol. */
export const WINDOW_BYTES_FIRST: number = 128 * 1024

/**
 * The maximum window, reached while the reader keeps up. 16 MiB sustain 1 Gbit/s at a round-trip
 * time of 130 ms.
 */
export const WINDOW_BYTES_MAX: number = 16 * 1024 * 1024

/** The limit on the sum of all windows of one channel. */
export const RECEIVE_BYTES_MAX: number = 128 * 1024 * 1024

/**
 * The maximum streams per channel at the opener. The acceptor allows twice as many, because the
 * opener forgets a stream while its last data may still be on the way to the service. All their
 * initial windows fit within {@link RECEIVE_BYTES_MAX}.
 */
export const STREAMS_MAX = 512

/** The maximum number of queued refusals. A correct opener never has this many streams. */
export const REFUSALS_MAX: number = 2 * STREAMS_MAX

/** The maximum number of instances per service. */
export const INSTANCES_MAX = 1_024

/**
 * With the `immediate` policy, an instance counts as gone when its channel has had no link for this
 * long. A live one reconnects in three round trips. A longer time tolerates worse paths; a shorter
 * one detects a failed instance sooner.
 */
export const SUSPENDED_MS_MAX = 500
