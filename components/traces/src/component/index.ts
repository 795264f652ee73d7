/** The component that adds this package to a node. */
export { tracesComponent } from './component.ts'
