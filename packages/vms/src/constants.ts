/** Of a definition in the shared state. */
export const VMS_PREFIX = 'placement/vms/'
/** Under this name the registry has the nodes that can host VMs. */
export const VMS_SERVICE = 'mycelium-vms'
