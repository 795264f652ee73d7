/** People, keys and namespaces as a component of a node. */
export { ACCESS_COMMANDS, grants } from './commands.ts'
export { accessComponent } from './component.ts'
export { ConnectionSet } from './connection-set.ts'
export type { AccessContext } from './services.ts'
export type { Accounts, Device, Person } from '../core/accounts.ts'
export { personIn } from './find-person.ts'
export { onFullNode } from './full-node.ts'
export { ACCESS_SERVICE } from './service.ts'
