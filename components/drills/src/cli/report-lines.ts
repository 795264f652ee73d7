import type { ContainedDrills } from '../drill/contained.ts'
import { describeHealth } from '../drill/health/report.ts'
import { describeSoak, describeUpgrade } from '../drill/maintenance/report.ts'
import { describeMajority } from '../drill/majority-report.ts'
import { describePair } from '../drill/pair-report.ts'
import { describeProcess } from '../drill/process/report.ts'
import { describeProject } from '../drill/project/report.ts'
import { describeRebalance } from '../drill/rebalance-report.ts'
import { describeReboots } from '../drill/reboot-report.ts'
import { describeService } from '../drill/service-report.ts'
import { describeBackup } from '../drill/backup/report.ts'
import { describeVolume } from '../drill/volume-report.ts'
import { describeWeek } from '../drill/week/report.ts'

export type DescribedDrill = Exclude<keyof ContainedDrills, 'failover'>

/** The function that describes each drill's report to people. */
export const REPORT_LINES: {
  readonly [Drill in DescribedDrill]: (
    report: ContainedDrills[Drill]['report'],
  ) => readonly string[]
} = {
  backup: describeBackup,
  health: describeHealth,
  majority: describeMajority,
  pair: describePair,
  process: describeProcess,
  project: describeProject,
  rebalance: describeRebalance,
  reboot: describeReboots,
  service: describeService,
  soak: describeSoak,
  upgrade: describeUpgrade,
  volume: describeVolume,
  week: describeWeek,
}
