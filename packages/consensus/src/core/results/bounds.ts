import { MEMBERS_MAX } from '../../constants.ts'

/** t: 2t+1 workers are at most as many as a group has members. */
export const LIARS_MAX: number = (MEMBERS_MAX - 1) / 2
export const PROGRAM_CHARS_MAX = 256
/** An input, and a result: each is held in memory as a whole. */
export const PAYLOAD_BYTES_MAX: number = 64 * 2 ** 20
/** A longer result is revealed by its hash, and fetched from one of those who agree. */
export const INLINE_BYTES_MAX = 65_536
/** Of a longer input or result, in each round trip. */
export const PIECE_BYTES_MAX = 131_072
/** The decision of 31 members has about 9 KiB; two must fit into an entry, as evidence. */
export const SEAL_PROOF_BYTES_MAX = 16_384
/** What a worker says about a failure. */
export const REASON_CHARS_MAX = 256

/** Open tasks at a worker, and bytes of their inputs and results: of one asker, and of all. */
export const ASKER_TASKS_MAX = 64
export const ASKER_BYTES_MAX: number = 2 * PAYLOAD_BYTES_MAX
export const WORKER_TASKS_MAX = 1_024
export const WORKER_BYTES_MAX: number = 4 * ASKER_BYTES_MAX
/** Ended tasks, and askers, that a worker remembers. To forget is as safe as to restart. */
export const REMEMBERED_MAX = 1_024
