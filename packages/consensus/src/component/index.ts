/** The node component of this package. It needs the optional peer dependencies. */
export { consensusComponent } from './component.ts'
