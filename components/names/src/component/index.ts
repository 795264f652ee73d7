/** Names and private networks as a node component. */
export { NETWORK_COMMANDS, type NetworkView } from './commands.ts'
export { guestTasksComponent, networksComponent } from './component.ts'
export { NETWORKS_SERVICE } from './service.ts'
