/** The size of an Ethernet header: destination, source and type. */
export const FRAME_BYTES_MIN = 14
/** The largest frame that is forwarded: a 9,000-byte jumbo packet, its header and a VLAN tag. */
export const FRAME_BYTES_MAX = 9_018

/**
 * The most that a gateway buffers per VM and direction: output that is not released yet, and input
 * that may not be in a checkpoint yet. At 100 Mbit/s this is half a second, ten times the usual
 * wait. A larger buffer tolerates slower standbys. A smaller one drops frames sooner, which TCP
 * retransmits after its timeout.
 */
export const KEPT_BYTES_MAX: number = 8 * 1024 * 1024
/** The same limit in frames, because small frames cost more memory than their size. */
export const KEPT_FRAMES_MAX = 16_384

/**
 * The most unacknowledged bytes on a channel. Further frames are dropped, as on a congested link.
 * This is 100 ms at 100 MB/s.
 */
export const UNDERWAY_BYTES_MAX: number = 10 * 1024 * 1024

/**
 * How long a host waits for the first of its gateways during a takeover. A working gateway responds
 * within a round trip. Without a response the guest resumes anyway, and has its network as soon as
 * a gateway is reachable.
 */
export const AGREEMENT_MS_MAX = 300

/** The first delay between attempts to reach a gateway. */
export const RECONNECT_MS = 100
/**
 * Later delays are a share of the time without the gateway, within these bounds. It may be gone for
 * good. But one that only restarts is needed soon, because a rollout then restarts the next.
 */
export const RECONNECT_BACKOFF = { share: 0.1, msMin: 250, msMax: 1_600 } as const

/** How long a closing port may take to send the guest's last frames. */
export const FLUSH_MS_MAX = 1_000

/** The most VMs per gateway. A broadcast goes to each of them. */
export const VMS_MAX = 256

/**
 * The group that passt runs in when root starts it. By it a firewall tells the connections of
 * guests from those of the machine's own programs. Debian reserves the number, systemd leaves it
 * unused, and it lies within the 65,536 ids that a container usually has.
 */
export const PASST_GID = 65_529
