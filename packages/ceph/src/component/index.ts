/** The node component of this package. It needs the optional peer dependencies. */
export { CEPH_COMMANDS, type CephView } from './commands.ts'
export { cephComponent } from './component.ts'
