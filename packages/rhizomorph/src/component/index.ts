/** The daemon component of this package. It needs the optional peer dependencies. */
export { LINKS_COMMANDS } from './commands.ts'
export { linksComponent } from './component.ts'
export type { NodeLinks } from './running.ts'
export { NODE_LINKS_SERVICE } from './service.ts'
