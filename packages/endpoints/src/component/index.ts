/** The daemon component of this package. It needs the optional peer dependencies. */
export { ENDPOINTS_COMMANDS } from './commands.ts'
export { endpointsComponent } from './component.ts'
export type { InnerServices, WithEndpoints } from './endpoint-manager.ts'
export { formatTarget, parseService, parseTarget } from './service-target.ts'
export { ENDPOINTS_SERVICE } from './service.ts'
