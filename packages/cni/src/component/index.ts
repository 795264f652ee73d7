/** The pod network as a node component. This entry point needs the optional peer dependency. */
export type { CniOfNode } from './cni-of-node.ts'
export { cniComponent } from './component.ts'
export { CNI_SERVICE } from './service.ts'
