/** The kinds of failure that can hit a volume's machines, with their descriptions. */
export const VOLUME_DEATHS = {
  'owner-kill': 'the owner is killed',
  'copy-kill': 'a copy is killed',
  'owner-freeze': 'the owner stands still beyond its lease',
  'copy-freeze': 'a copy stands still',
  'owner-cut': 'the owner is cut off',
  'copy-cut': 'a copy is cut off',
  'owner-mute': 'nobody hears the owner',
  'copy-mute': 'nobody hears a copy',
  'owner-stop': 'the owner is stopped in good order',
  'copy-stop': 'a copy is stopped in good order',
  'copy-wipe': 'a copy is killed, and returns without its files',
  turns: 'a copy is killed, then the owner; the stale copy returns first and takes over',
  all: 'all machines are killed at once',
} as const

export type VolumeDeath = keyof typeof VOLUME_DEATHS

export interface VolumeDrillInit {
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
