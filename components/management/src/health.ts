/**
 * The watches with which a daemon checks its own machine. They run before its components start.
 *
 * @packageDocumentation
 */
export { clockWarning, differenceOf, isOff, sentenceOf } from './core/health/warnings.ts'
export { DiskWatch } from './health/disk-watch.ts'
export { FAULT_REPORTS, FaultExchange, faultPeersOf } from './health/fault-exchange.ts'
export { HeavyWorkQueue } from './health/heavy-work-queue.ts'
export { StallWatch } from './health/stall-watch.ts'
export { WarningWatch } from './health/warning-watch.ts'
