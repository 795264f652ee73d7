/** Compose projects as a node component. This entry point needs the optional peer dependencies. */
export { PROJECT_COMMANDS, PROJECTS_PREFIX, type ProjectView } from './commands.ts'
export { projectsComponent } from './component.ts'
export { sharesComponent } from './shares/component.ts'
export { failOverProject } from './cli/failover.ts'
export type { ProjectTemplate } from './snapshots/create-from.ts'
export type { ProjectDisks, ProjectsOfNode, ProjectWorkOptions } from './snapshots/project-disks.ts'
