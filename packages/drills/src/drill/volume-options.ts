/** What can befall the machines of a volume, and what people read. */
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
  /** One after the other, and from the beginning again. */
  readonly deaths: readonly VolumeDeath[]
  /** Two machines and a place, instead of three machines. */
  readonly two?: boolean
  /** Of the volume's lease, in milliseconds. */
  readonly ttl: number
  /** Of the blocks that are written, the victims and the moments. */
  readonly seed: number
  /** By which deadlines are stretched. */
  readonly slack: number
}
