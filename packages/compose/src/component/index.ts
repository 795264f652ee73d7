/** Compose projects as a node component. This entry point needs the optional peer dependencies. */
export { PROJECT_COMMANDS, type ProjectView } from './commands.ts'
export { projectsComponent } from './component.ts'
export { sharesComponent } from './shares/component.ts'
export { failOverProject } from './cli/failover.ts'
