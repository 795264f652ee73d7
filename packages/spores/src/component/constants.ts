/** A frame with a record of 4 KiB, and what stands before it. */
export const LEASE_MESSAGE_BYTES_MAX = 16_384
