/** This package as a part of a node. It needs the optional peer dependencies. */
export { ENDPOINTS_COMMANDS } from './commands.ts'
export { endpointsComponent } from './component.ts'
