/** The keep-alive intervals and timeouts of the channels of a VM's host process. */

/**
 * The times between two hosts. A standby whose kernel answers is dropped after one second of
 * silence plus the grace period, and output is held for that long. Shorter stalls are tolerated.
 */
export const PEER_TIMES = { keepAliveMs: 100, silenceMs: 1_000, graceMs: 1_000 } as const

/**
 * The times between a host and a daemon. These keep-alives are most of an idle VM's cost, and no
 * takeover waits for them. A link tolerates a stall of the difference of the first two times.
 */
export const DAEMON_TIMES = { keepAliveMs: 500, silenceMs: 1_300, graceMs: 1_000 } as const
