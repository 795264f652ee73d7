/** The component that adds this package to a node. */
export { membershipComponent } from './component.ts'
export { nodeTypeLabel } from './cli/node-type-option.ts'
export { TTL_SECONDS_MAX } from './cli/token.ts'
