/** The node component of this package. It needs the optional peer dependencies. */
export type { CsiOfNode } from './csi-of-node.ts'
export { csiComponent } from './component.ts'
export { CSI_SERVICE } from './service.ts'
