/** The exports that code without I/O may import. */
export { costLines } from './core/cost-lines.ts'
export { type DelayedGuest, delayTroubleOf, ignoredDelay } from './core/delay-texts.ts'
export { allowedCpusIn } from './core/host-tuning.ts'
export { linkLines } from './core/link-estimate.ts'
export { isElastic, largestGuest } from './core/vm-memory.ts'
export { lackFields, lacksIn } from './core/plan-lacks.ts'
export { describeRebootPhases, type RebootPhases, rebootPhasesIn } from './core/reboot-phases.ts'
export { serviceMessageOf, serviceStateOf, type VmProtection } from './core/service-state.ts'
export {
  answerWith,
  type GuestPathResult,
  internalZoneOf,
  isOverlapping,
  localNamesOf,
  type NameQuery,
  type Resolver,
} from '@mycelium/lan/core'
