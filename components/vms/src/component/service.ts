import type { ServiceKey } from '@mycelium/component'
import type { GatewayOfNode } from './gateway-of-node.ts'
import type { HostingOfNode } from './offer/hosting.ts'
import type { ImageManager } from './images/image-manager.ts'
import type { VmsOfNode } from './vms-of-node.ts'

/** Whether this machine can run guests. */
export const HOSTING_SERVICE: ServiceKey<HostingOfNode> = { name: 'hosting' }

/** The boot images of this node. */
export const IMAGES_SERVICE: ServiceKey<{ readonly images: ImageManager }> = { name: 'images' }

/** The network's VMs, and this node's gateway. */
export const VMS_SERVICE: ServiceKey<VmsOfNode & GatewayOfNode> = { name: 'vms' }
