/** Exports for tests of a whole node. These names may change at any time. */
export { hasPasst } from '@mycelium/gateway'
export { renderReport } from './core/doctor.ts'
export { STOP_MS_MAX } from './demo/child.ts'
export { Cluster, type ClusterInit } from './demo/cluster.ts'
export { PATIENCE_MS } from './demo/demo.ts'
export { WAITING_BYTES_MAX } from './demo/event-log.ts'
export { GuestLife } from './demo/guest-life.ts'
export { HostProcess } from './demo/host-process.ts'
export type { DemoReport } from './demo/report.ts'
export { GUEST_OVERHEAD_MIB } from './demo/run-demo.ts'
export { doctor } from './doctor.ts'
export { CliProcess } from './drill/cli-process.ts'
export { whyNotContained } from './drill/contained.ts'
export { addCeph, startDrillCeph } from './drill/drill-ceph.ts'
export { configureNodes, DrillNode } from './drill/drill-node.ts'
export type { FailoverReport } from './drill/failover-report.ts'
export { Formation } from './drill/formation.ts'
export { LoopDisk, thawAtEnd } from './drill/health/loop-disk.ts'
export type { HealthReport } from './drill/health/report.ts'
export { chooseVictim } from './drill/health/scenario.ts'
export { injectFailure } from './drill/inject-failure.ts'
export { unexplainedKey } from './drill/linearizable.ts'
export type { MaintenanceReport, SoakReport } from './drill/maintenance/report.ts'
export type { MajorityReport } from './drill/majority-report.ts'
export type { RebalanceReport } from './drill/rebalance-report.ts'
export type { PairReport } from './drill/pair-report.ts'
export type { ProcessDrillReport } from './drill/process/report.ts'
export { ProjectDrill } from './drill/project/drill.ts'
export { type Deployed, DrillLan } from './drill/project/lan.ts'
export { prepareShop, SHOP } from './drill/project/shop.ts'
export type { NetworkReport, PrimaryReport } from './drill/report.ts'
export type { ServiceReport } from './drill/service-report.ts'
export {
  createCpuGroups,
  findParentGroup,
  hasCpuGroups,
  prefixOfGroup,
} from './drill/sick/cpu-groups.ts'
export { SICK_FAULTS, type SickFault } from './drill/sick/faults.ts'
export { hasFaultyDisks } from './drill/sick/faulty-disk.ts'
export { SickMachines } from './drill/sick/machines.ts'
export type { ClientCall } from './drill/state-clients.ts'
export { createVolume } from './drill/backup/contents.ts'
export type { BackupReport } from './drill/backup/report.ts'
export { eachOf } from './drill/until.ts'
export type { VolumeReport } from './drill/volume-report.ts'
export { OPERATIONS as WEEK_OPERATIONS } from './drill/week/options.ts'
export type { WeekReport } from './drill/week/report.ts'
export { createWire } from './drill/wire.ts'
export { WriterProcess } from './drill/writer-process.ts'
export {
  carryOut,
  type CommandOptions,
  type CommandResult,
  type FullStatus,
} from './node-client.ts'
export type { RebootReport } from './drill/reboot-report.ts'

// Earlier releases used this name.
export {
  /** @deprecated Use `DrillLan`. */
  DrillLan as House,
} from './drill/project/lan.ts'
