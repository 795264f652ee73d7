import type { SickFault } from '../sick/faults.ts'

export const OPERATIONS = [
  'deploy',
  'bad-deploy',
  'rollback',
  'backup',
  'drain',
  'full-disk',
  'addresses',
  'replace',
  'recover',
] as const
export type Operation = (typeof OPERATIONS)[number]

/** What loses power: the project's active host, the other machine, or both. */
export const VICTIMS = ['active', 'standby', 'both'] as const
export type Victim = (typeof VICTIMS)[number]

export interface WeekDrillInit {
  readonly seed: number
  /** @default four operations that the seed chooses */
  readonly steps?: readonly Operation[] | undefined
  /** @default one for each step that the seed chooses */
  readonly victim?: Victim | undefined
  /**
   * The faults that follow the power failures, one for each step in turn.
   * @default those that the seed chooses, or none with `steps`
   */
  readonly faults?: readonly SickFault[] | undefined
  /** The directory of each machine's CPU cgroup, which the fault `busy` needs. */
  readonly cpuGroups?: readonly string[]
  /** The factor by which time limits are multiplied, apart from those of the rules. */
  readonly slack: number
}
