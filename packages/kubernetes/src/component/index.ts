/** This package as a part of a node. It needs the optional peer dependencies. */
export { KUBERNETES_COMMANDS } from './commands.ts'
export { kubernetesComponent } from './component.ts'
