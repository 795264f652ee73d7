import type { ServiceKey } from '@mycelium/component'
import type { CsiOfNode } from './csi-of-node.ts'

/** The volumes of pods. */
export const CSI_SERVICE: ServiceKey<CsiOfNode> = { name: 'csi' }
