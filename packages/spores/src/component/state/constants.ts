/** The maximum size of a lease message: a frame with a 4 KiB record, plus its header. */
export const LEASE_MESSAGE_BYTES_MAX = 16_384
