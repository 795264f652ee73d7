/** The interface behind which the other machines are, and the table of nftables. */
export const NETWORK_NAME = 'mycelium-pods'
/** Of this machine's end of each pod's cable. */
export const CABLE_PREFIX = 'mycp'
/** Of every tunnel and every cable's end here: nobody has to ask for it, or to change a frame. */
export const MAC = '02:6d:79:63:65:6c'

/** Links are streams, which have no packet length: the longest that a TAP interface takes. */
export const MTU = 9_000

/** Of a call of the shim. A runtime sends a few hundred bytes, and 80 more for each host port. */
export const REQUEST_BYTES_MAX: number = 2 ** 20
/** Calls of the shim at once: a kubelet starts at most its 110 pods, each with two. */
export const REQUESTS_MAX = 1_024

/** Sent to one machine and not acknowledged: 60 ms of a gigabit. */
export const BACKLOG_BYTES_MAX: number = 8 * 2 ** 20
/** So much may always be under way, however long ago it left. */
export const BACKLOG_BYTES_MIN: number = 256 * 2 ** 10
/**
 * Above that, packets are dropped while the oldest has waited this long beyond a round trip. More:
 * a slow link answers late under load. Less: a pause of either daemon looks like congestion.
 */
export const BACKLOG_MS_MAX = 100

/** Between two checks of what others may have changed in the kernel, as a firewall that reloads. */
export const REPAIR_MS = 30_000
/** After a failure: of the kernel, or of a channel. */
export const RETRY_MS = 1_000
