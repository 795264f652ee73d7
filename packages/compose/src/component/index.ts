/** This package as a part of a node. It needs the optional peer dependencies. */
export { PROJECT_COMMANDS, type ProjectView } from './commands.ts'
export { projectsComponent } from './component.ts'
export { failOverProject } from './cli/failover.ts'
