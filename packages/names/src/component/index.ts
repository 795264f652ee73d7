/** Names and private networks as a node component. */
export { NETWORK_COMMANDS, type NetworkView } from './commands.ts'
export { networksComponent } from './component.ts'
export { NETWORKS_SERVICE } from './service.ts'
