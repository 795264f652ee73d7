/**
 * The decision whether a caller may run a command. It does no I/O.
 *
 * @packageDocumentation
 */
export { type AccessRequest, decide, type Decision } from './core/decide.ts'
export { type Grants, hasRole, namespacesOfGrants, parseGrants } from './core/grants.ts'
