/** What `rebalance` moves of a VM: the running guest, or one of its standbys. */
export const VM_MOVES = ['guest', 'standby'] as const
/** The key prefix of address reservations. Each value is the name of the VM with that address. */
export const ADDRESSES_PREFIX = 'placement/vm-addresses/'
/** The start of `belongsTo` of a guest of `doctor --report`. The id of its node follows. */
export const THROWAWAY_OWNER = 'doctor --report on '
/** The service name under which nodes advertise that they can host VMs. */
export const VMS_SERVICE = 'mycelium-vms'

/**
 * The length limit of a text in an offer. A longer one makes the registry drop the node's whole
 * record.
 */
export const DETAIL_CHARS_MAX = 512

/**
 * The key that each start and each new VM writes, so that two cannot both take the last memory or
 * the last place at a gateway.
 */
export const ADMISSION_GUARD_KEY = 'placement/vm-gateway-guard'

/** The ALPN name that our HTTPS probes offer, so that hosts do not count them as clients. */
export const PROBE_PROTOCOL = 'mycelium-probe'
