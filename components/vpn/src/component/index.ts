/** The VPN as a component of a node. */
export { VPN_COMMANDS } from './commands.ts'
export { vpnComponent } from './component.ts'
