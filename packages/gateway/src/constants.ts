/** Destination, source and type: nothing shorter is an Ethernet frame. */
export const FRAME_BYTES_MIN = 14
/** The longest frame that passes: a packet of 9,000 bytes (a jumbo frame), its head and a tag. */
export const FRAME_BYTES_MAX = 9_018

/**
 * What a gateway keeps of one VM in each direction: sent and not released, arrived and not surely
 * contained in a checkpoint. At 100 Mbit/s half a second, ten times the usual wait. More memory
 * bears slower backups; less drops frames sooner, which TCP sends again after its timer.
 */
export const KEPT_BYTES_MAX: number = 8 * 1024 * 1024
/** Small frames cost more than their bytes. */
export const KEPT_FRAMES_MAX = 16_384

/** Sent to the other end of a channel and not acknowledged: more frames are dropped, as a cable
 * that is too slow does. 100 ms of a link with 100 MB/s. */
export const UNDERWAY_BYTES_MAX: number = 10 * 1024 * 1024

/**
 * How long a host that takes over waits for gateways. One that works answers within a round trip;
 * without any answer the guest runs on, and its network is there as soon as a gateway is.
 */
export const AGREEMENT_MS_MAX = 300

/** Between attempts to reach a gateway, at first and at last: it may be gone for good. */
export const RECONNECT_MS = 100
export const RECONNECT_MS_MAX = 1_600

/** How long a port that is closed may take to hand over what its guest sent last. */
export const FLUSH_MS_MAX = 1_000

/** VMs of one gateway: each frame from outside is compared with the address of each. */
export const VMS_MAX = 64

/**
 * The group that passt runs in when root starts it. By it a firewall tells the connections of
 * guests from those of the machine's own programs. Debian reserves the number, systemd leaves it
 * unused, and it lies within the 65,536 ids that a container usually has.
 */
export const PASST_GID = 65_529
