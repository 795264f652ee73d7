/** The keep-alive intervals and timeouts of the channels of a VM's host process. */
import { partsOf } from './purposes.ts'

/** The times between two hosts. After this silence, a standby misses its active host. */
export const PEER_TIMES = { keepAliveMs: 100, silenceMs: 1_000, graceMs: 1_000 } as const

/**
 * The grace period between the hosts of a guest with replicated memory. With a shorter one, a stall
 * of a machine would start a resync for each of its idle guests.
 */
export const IDLE_GRACE_MS = 10_000

/** The silence after which a peer's kernel is probed: a little more than a keep-alive interval. */
export const QUIET_MS: number = PEER_TIMES.keepAliveMs + 20

/**
 * The times between a host and a daemon. No takeover waits for them, and a process that has ended
 * is noticed at once. A stall that outlasts the silence makes every guest's hosts reconnect, which
 * adds to the load that has caused it.
 */
export const DAEMON_TIMES = { keepAliveMs: 500, silenceMs: 5_000, graceMs: 1_000 } as const

/** A host process drops a standby or a daemon at once if its process has died. */
export const HOST_TIMES: typeof DAEMON_TIMES & { readonly isRefusalFinal: true } = {
  ...DAEMON_TIMES,
  isRefusalFinal: true,
}

/**
 * Returns the idle time of a channel whose silence finds a hung host. A standby finds it before its
 * lease can expire, which is two thirds of the lease duration after the last sign of life.
 */
export function watchedIdleMsOf(ttlMs: number): number {
  const { silenceMs } = PEER_TIMES
  const ms = Math.min((2 * ttlMs) / 3 - silenceMs, 2 * silenceMs)
  // An idle time below the limit of silence is taken from the time that the peer has to answer.
  return ms >= silenceMs ? ms : silenceMs / 2
}

/** The idle time of a channel on which a hung peer matters only once something is sent to it. */
export const UNWATCHED_IDLE_MS = 10_000

const TO_DAEMONS: ReadonlySet<string> = new Set(['control', 'leases', 'port'])

/** Returns the idle time of a channel between a host and a daemon whose machine is heard. */
export function idleKeepAliveOf({ purpose }: { readonly purpose: string }): number | undefined {
  const isOfHost = purpose.startsWith('vm/') && TO_DAEMONS.has(partsOf(purpose).what)
  return isOfHost ? UNWATCHED_IDLE_MS : undefined
}
