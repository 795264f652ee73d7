/** Of a definition in the shared state. */
export const VMS_PREFIX = 'placement/vms/'
/** Under this name the registry has the nodes that can host VMs. */
export const VMS_SERVICE = 'mycelium-vms'

/** Of a text in an offer: with a longer one the registry drops all that the node tells. */
export const DETAIL_CHARS_MAX = 512

/** Under this name the registry has the nodes that lead to VMs. */
export const GATEWAY_SERVICE = 'mycelium-gateway'
