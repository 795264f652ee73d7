/**
 * The verdict on a network, the merging of its events, and the decision when to send an alert. All
 * three are pure. The components that use them in a node are in `@mycelium/events/component`.
 *
 * @packageDocumentation
 */
export { type AlertStep, FindingAges, type Incident, nextAlert } from './core/alerts.ts'
export type { MachineFacts, NetworkFacts, Survey, VerdictFinding } from './core/facts.ts'
/** @deprecated Use `VerdictFinding`. */
export type { VerdictFinding as Finding } from './core/facts.ts'
export { describeEvent, mergeEvents, type NetworkEvent } from './core/merge-events.ts'
export {
  type MachineOverview,
  type Overview,
  overviewOf,
  type SiteOverview,
} from './core/overview.ts'
