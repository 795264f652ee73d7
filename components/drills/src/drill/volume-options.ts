import type { EngineName } from '@mycelium/storage/component'

/** The kinds of failure that can hit a volume's machines, with their descriptions. */
export const VOLUME_DEATHS = {
  'owner-kill': 'the owner is killed',
  'copy-kill': 'a replica is killed',
  'owner-freeze': 'the owner is paused beyond its lease',
  'copy-freeze': 'a replica is paused',
  'owner-cut': 'the owner is cut off',
  'copy-cut': 'a replica is cut off',
  'owner-mute': 'all that the owner sends is dropped',
  'copy-mute': 'all that a replica sends is dropped',
  'owner-stop': 'the owner is stopped gracefully',
  'copy-stop': 'a replica is stopped gracefully',
  'copy-wipe': 'a replica is killed, and returns without its files',
  turns: 'a replica is killed, then the owner; the stale replica returns first and takes over',
  all: 'all machines are killed at once',
} as const

export type VolumeDeath = keyof typeof VOLUME_DEATHS

/** The failures that apply to a volume on Ceph, which has no replicas on the nodes. */
export const DEATHS_ON_CEPH: readonly VolumeDeath[] = [
  'owner-kill',
  'owner-freeze',
  'owner-cut',
  'owner-mute',
  'owner-stop',
  'all',
]

export interface VolumeDrillInit {
  /** With `ceph`, a further machine runs a cluster with one OSD. */
  readonly engine?: EngineName
  readonly kills: number
  /** The kinds of failure, used in rotation. */
  readonly deaths: readonly VolumeDeath[]
  /** Use two machines and a witness instead of three machines. */
  readonly two?: boolean
  /** The TTL of the volume's lease in milliseconds. */
  readonly ttl: number
  /** The random seed for the blocks written, the victims and the timing. */
  readonly seed: number
  /** The factor by which time limits are multiplied. */
  readonly slack: number
}
