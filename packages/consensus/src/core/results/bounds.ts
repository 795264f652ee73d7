/** The limits of verified computation. */
import { MEMBERS_MAX } from '../../constants.ts'

/** The maximum t, at which 2t+1 workers are as many as a group can have members. */
export const FAULTS_MAX: number = (MEMBERS_MAX - 1) / 2
export const PROGRAM_CHARS_MAX = 256
/** The maximum size of an input and of a result. Each is held in memory whole. */
export const PAYLOAD_BYTES_MAX: number = 64 * 2 ** 20
/** A longer result is revealed by its hash, and fetched from one of the agreeing workers. */
export const INLINE_BYTES_MAX = 65_536
/** How much of a longer input or result is sent per round trip. */
export const PIECE_BYTES_MAX = 131_072
/**
 * The maximum size of a seal's proof. With 31 members it takes about 9 KiB, and two must fit in an
 * entry as evidence.
 */
export const SEAL_PROOF_BYTES_MAX = 16_384
/** The maximum length of a worker's failure text. */
export const REASON_CHARS_MAX = 256

/**
 * The limits on a worker's open tasks and on the bytes of their inputs and results, per requester
 * (`ASKER_`) and in total (`WORKER_`).
 */
export const ASKER_TASKS_MAX = 64
export const ASKER_BYTES_MAX: number = 2 * PAYLOAD_BYTES_MAX
export const WORKER_TASKS_MAX = 1_024
export const WORKER_BYTES_MAX: number = 4 * ASKER_BYTES_MAX
/**
 * How many ended tasks, and requesters, a worker remembers. Forgetting is as safe as restarting.
 */
export const REMEMBERED_MAX = 1_024
