/** The daemon component of this package. It needs the optional peer dependencies. */
export { ENDPOINTS_COMMANDS } from './commands.ts'
export { endpointsComponent } from './component.ts'
export { parseService } from './service-target.ts'
