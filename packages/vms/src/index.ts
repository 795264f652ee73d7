/**
 * Virtual machines of a network, as components of a node.
 *
 * @packageDocumentation
 */
export { VM_COMMANDS, VM_TTL_MS } from './commands.ts'
export { vmComponents } from './components.ts'
export { HOUSE_COMMANDS } from './house/commands.ts'
export { type MadeImage, makeImage } from './images/made-images.ts'
export { takesConnections } from './reach-vm.ts'
export type { VmsOfNode } from './vms-of-node.ts'
