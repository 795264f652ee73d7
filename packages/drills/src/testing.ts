/** For tests of a whole node. These names may change at any time. */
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
export { DrillNode } from './drill/drill-node.ts'
export type { FailoverReport } from './drill/failover-report.ts'
export { Formation } from './drill/formation.ts'
export { unexplainedKey } from './drill/linearizable.ts'
export type { MajorityReport } from './drill/majority-report.ts'
export type { PairReport } from './drill/pair-report.ts'
export { ProjectDrill } from './drill/project/drill.ts'
export { type Deployed, House } from './drill/project/house.ts'
export { prepareShop, SHOP } from './drill/project/shop.ts'
export type { NetworkReport, PrimaryReport } from './drill/report.ts'
export type { ServiceReport } from './drill/service-report.ts'
export type { ClientCall } from './drill/state-clients.ts'
export type { VolumeReport } from './drill/volume-report.ts'
export { createWire } from './drill/wire.ts'
export {
  carryOut,
  type CommandOptions,
  type CommandResult,
  type FullStatus,
} from './node-client.ts'
export type { RebootReport } from './drill/reboot-report.ts'
