/**
 * The planners with which a network maintains its own machines. They do no I/O.
 *
 * @packageDocumentation
 */
export { type HeldDuty, type Verdict, whatIsLost } from './core/losses.ts'
export type { Turn } from './core/turn.ts'
