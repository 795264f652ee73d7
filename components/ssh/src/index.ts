/**
 * The command that an SSH session stands for. It does no I/O.
 *
 * @packageDocumentation
 */
export { type Route, routeOf, type SessionRequest, type TerminalSize } from './core/route.ts'
