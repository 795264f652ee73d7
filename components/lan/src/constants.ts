/** The key prefix of VM definitions in the shared state. */
export const VMS_PREFIX = 'placement/vms/'

/** The key prefix under which VMs reserve the MAC addresses of their cards on the LAN. */
export const LAN_MACS_PREFIX = 'placement/vm-addresses/lan/'

/** The service name under which nodes advertise that they are gateways. */
export const GATEWAY_SERVICE = 'mycelium-gateway'

/** The most VMs that a gateway serves, and that its plan publishes, up to release 9cf15b6a. */
export const FORMER_VMS_MAX = 64

/**
 * The default duration of a VM's lease, and the shortest one of a virtual IP's. It exceeds a leader
 * election (1 to 2 s), during which no lease can be renewed. A shorter lease detects the failure of
 * a whole machine sooner.
 */
export const VM_TTL_MS = 3_500
