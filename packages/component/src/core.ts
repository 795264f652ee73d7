/** The exports that do no I/O, for use in pure code. */
export { commandEvents, type EventWords } from './core/event-words.ts'
export type { HeavyJob } from './core/heavy-work.ts'
export type { History, NewEvent } from './core/history.ts'
export type { Metric } from './core/metric.ts'
export {
  FORMER,
  namesOfNodes,
  nodeIdsIn,
  type NodeNames,
  resolveNodeName,
  withNodeNames,
} from './core/node-names.ts'
export {
  brokenRules,
  placementFindings,
  changeRules,
  compareVerdicts,
  describeRules,
  judgeNode,
  type LabeledNode,
  LABELS_MAX,
  type NodeLabels,
  type PlacementRules,
  resolveTerm,
  restoreRules,
  type RuledWork,
  type RuleVerdict,
  type SitePolicy,
} from './core/placement-rules.ts'
export {
  describeSiteDelay,
  labelValue,
  SITE_LABEL,
  type SiteDistance,
  type Sites,
  TRUST_LABEL,
  trustDomainOf,
} from './core/sites.ts'
export type {
  Forecast,
  MachineUsage,
  Move,
  MovePlan,
  Mover,
  Placer,
  PlannedMove,
  Shortfall,
} from './core/placer.ts'
export {
  DEFAULT_PORTS,
  firewallPortsOf,
  formatPorts,
  parsePortRange,
  portDefaultsFor,
  type Ports,
  type PortUse,
  portUsesOf,
  RANGE_PORTS_MAX,
} from './core/ports.ts'
export type { Stall, StallCause, StallFigures } from './core/stall.ts'
export type { ServiceReport, ServiceState } from './core/survey.ts'
export { isTestCopy } from './core/test-copies.ts'
export {
  lastDueAt,
  openSpanOf,
  parseTimeWindow,
  type TimeWindow,
  windowComplaint,
} from './core/time-window.ts'
export {
  confirmTry,
  type Health,
  regressionOf,
  spendTry,
  type TryLedger,
  type TryOutcome,
} from './core/tries.ts'
export { decodeText, folded, numberOf, shellWord, switchOf, unquoted } from './core/typed-text.ts'
export { compareVersions, VERSION } from './core/versions.ts'
export {
  type AccessRule,
  type AccessTarget,
  DEFAULT_NAMESPACE,
  type Role,
  ROLES,
} from './core/access-rule.ts'
export {
  defineFindings,
  type Finding,
  type FindingKind,
  type Findings,
  splitRemedy,
  type StatusWarning,
  type Wording,
  type Severity,
} from './core/findings.ts'
export { bytesText, renderDuration, type SizeStyle } from './core/units.ts'
export { SHARED_FINDINGS } from './core/shared/findings.ts'
export { type KnownSecret, summarizeSecrets } from './core/known-secrets.ts'
export type { Quota, Usage } from './core/usage.ts'
