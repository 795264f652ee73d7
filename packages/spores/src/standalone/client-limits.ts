/** The bounds on what clients take of a member, and the settings of the channels between them. */
import type { ChannelInit } from '@mycelium/rhizomorph'
import { POLLERS_MAX } from '../constants.ts'

/** The most clients of one member. It leaves the members room among `LEASE_CLIENTS_MAX`. */
export const CLIENTS_MAX = 2_000

/** The most clients of one member with one token, so that its users cannot shut out all others. */
export const TOKEN_CLIENTS_MAX = 1_500

/** The most requests of one client at once: `POLLS_UNDER_WAY` watches, and its batches of calls. */
export const CLIENT_REQUESTS_MAX = 40

/** The size of a client's unanswered requests from which further ones are refused as busy. */
export const CLIENT_REQUEST_BYTES_MAX: number = 8 * 2 ** 20

/** The most polls of all clients that wait at one member. The rest is kept for the members. */
export const CLIENT_POLLS_MAX: number = (POLLERS_MAX * 3) / 4

/** The most locks that one client holds or waits for: a quarter of `LEASE_NAMES_MAX`. */
export const CLIENT_LOCKS_MAX = 1_024

/** The most sessions that a client opens in a minute. Each may evict the session of another. */
export const CLIENT_SESSIONS_A_MINUTE_MAX = 16

/** The most reads of ranges that a member does for a client in one turn of the event loop. */
export const CLIENT_SCANS_AT_ONCE_MAX = 16

/** The size of a message of requests or responses, as between members. */
export const CLIENT_MESSAGE_BYTES_MAX: number = 2 * 2 ** 20

/**
 * Pings are rare because there are many clients. A call does not wait for them: it asks the other
 * members as soon as the leader is late.
 */
export const CLIENT_CHANNEL: ChannelInit = Object.freeze({
  messageBytesMax: CLIENT_MESSAGE_BYTES_MAX + 1_024,
  bufferBytesMax: 2 * CLIENT_MESSAGE_BYTES_MAX,
  keepAliveMs: 4_000,
  silenceMs: 10_000,
})
