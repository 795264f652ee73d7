/** The daemon component of this package. It needs the optional peer dependencies. */
export { tasksComponent } from './component.ts'
