import type { Death } from '../failover-options.ts'

/** What hits a machine, whatever it does for the project. */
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
  /** One after the other, and from the beginning again. */
  readonly deaths: readonly Death[]
  /** Of work before each. */
  readonly seconds: number
  /** At the end both machines lose power, and start again. */
  readonly powerCut: boolean
  /** By which deadlines are stretched. */
  readonly slack: number
}
