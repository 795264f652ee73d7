/** Kubernetes as a node component. This entry point needs the optional peer dependencies. */
export { KUBERNETES_COMMANDS } from './commands.ts'
export { kubernetesComponent } from './component.ts'
