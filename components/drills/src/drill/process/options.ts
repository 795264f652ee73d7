/** What can happen to the machine of a replica. */
export const PROCESS_DEATHS = {
  kill: 'is killed',
  freeze: 'is frozen',
} as const
export type ProcessDeath = keyof typeof PROCESS_DEATHS

export interface ProcessDrillInit {
  /** The numbers of deaths of followers and of leaders. */
  readonly kills: number
  readonly leaderKills: number
  /** The kinds of death, which are used in turn. */
  readonly deaths: readonly ProcessDeath[]
  /** The length of each window in which waits are measured. */
  readonly seconds: number
  /** True if a command replaces the dead replica, before the network would. */
  readonly move?: boolean
  /** The factor by which time limits are multiplied. */
  readonly slack: number
}
