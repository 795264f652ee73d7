/** The exports that code without I/O may import. */
export { costLines } from './core/costs/cost-lines.ts'
export { type DelayedGuest, delayTroubleOf, ignoredDelay } from './core/health/delay-texts.ts'
export { allowedCpusIn } from './core/supervisor/host-tuning.ts'
export { linkLines } from './core/placement/link-estimate.ts'
export { isElastic, largestGuest } from './core/memory/vm-memory.ts'
export { lackFields, lacksIn } from './core/placement/plan-lacks.ts'
export {
  describeRebootPhases,
  type RebootPhases,
  rebootPhasesIn,
} from './core/health/reboot-phases.ts'
export {
  serviceMessageOf,
  serviceStateOf,
  type VmProtection,
} from './core/describe/service-state.ts'

// Earlier releases exported these names of other packages.
export {
  /** @deprecated Import it from `@mycelium/lan/core`. */
  answerWith,
  /** @deprecated Import it from `@mycelium/lan/core`. */
  type GuestPathResult,
  /** @deprecated Import it from `@mycelium/lan/core`. */
  internalZoneOf,
  /** @deprecated Import it from `@mycelium/lan/core`. */
  isOverlapping,
  /** @deprecated Import it from `@mycelium/lan/core`. */
  localNamesOf,
  /** @deprecated Import it from `@mycelium/lan/core`. */
  type NameQuery,
  /** @deprecated Import it from `@mycelium/lan/core`. */
  type Resolver,
} from '@mycelium/lan/core'
