/** The name of the tunnel interface to the other machines, and of the nftables table. */
export const NETWORK_NAME = 'mycelium-pods'
/** The name prefix of the host end of each pod's veth pair. */
export const VETH_PREFIX = 'mycp'
/** The MAC address of every tunnel and host-side veth, so no ARP or frame rewriting is needed. */
export const MAC = '02:6d:79:63:65:6c'

/**
 * The largest MTU that a TAP interface accepts. Links are streams and set no limit of their own.
 */
export const MTU = 9_000

/**
 * The maximum size of a shim request. A runtime sends a few hundred bytes, plus 80 per host port.
 */
export const REQUEST_BYTES_MAX: number = 2 ** 20
/**
 * The maximum number of concurrent shim requests. A kubelet starts up to 110 pods, with two each.
 */
export const REQUESTS_MAX = 1_024

/** The maximum unacknowledged data in flight to one machine: 60 ms at one gigabit per second. */
export const BACKLOG_BYTES_MAX: number = 8 * 2 ** 20
/** The amount of data that may always be in flight, however long ago it was sent. */
export const BACKLOG_BYTES_MIN: number = 256 * 2 ** 10
/**
 * The maximum queueing delay. Above `BACKLOG_BYTES_MIN`, packets are dropped while the oldest has
 * waited this much longer than a round trip. A higher value adds latency on a slow, loaded link; a
 * lower one mistakes a pause of either daemon for congestion.
 */
export const BACKLOG_MS_MAX = 100

/** The interval for reapplying kernel state that others, such as a firewall reload, may change. */
export const REPAIR_MS = 30_000
/** The delay before a failed kernel change or channel is retried. */
export const RETRY_MS = 1_000
