/** Bridges as a component of a node. */
export { BRIDGE_COMMANDS, type BridgeView } from './commands.ts'
export { bridgesComponent, joinBridge } from './component.ts'
