import type { Death } from '../failover-options.ts'

/** The failures that hit a whole machine, whatever its role in the project. */
export const DEATHS_OF_MACHINE: readonly Death[] = [
  'plug',
  'cut',
  'freeze',
  'mute',
  'node',
  'daemon',
  'machine',
]

export const DEATHS_OF_PROJECT: readonly Death[] = [
  ...DEATHS_OF_MACHINE,
  'host',
  'failover',
  'move',
  'backup',
]

export interface ProjectDrillInit {
  readonly kills: number
  /** The kinds of failure, used in rotation. */
  readonly deaths: readonly Death[]
  /** The seconds of load before each failure. */
  readonly seconds: number
  /** Whether both machines lose power and restart at the end. */
  readonly powerCut: boolean
  /** The factor by which time limits are multiplied. */
  readonly slack: number
  /** Further options for the first `mycelium deploy`. */
  readonly deployOptions?: readonly string[]
}
