import type { ServiceKey } from '@mycelium/component'
import type { CniOfNode } from './cni-of-node.ts'

/** The pod network. */
export const CNI_SERVICE: ServiceKey<CniOfNode> = { name: 'cni' }
