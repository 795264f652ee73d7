/** This package as a part of a node. It needs the optional peer dependency. */
export type { CniOfNode } from './cni-of-node.ts'
export { cniComponent } from './component.ts'
