/** The faults that can hit one of two machines, with their descriptions. */
export const PAIR_FAULTS = {
  kill: 'killed',
  freeze: 'frozen',
  unplug: 'cut off from everything',
  cut: 'cut off from the other',
  restart: 'stopped gracefully',
  turns: 'killed, and restarted while the other is down',
} as const

export type PairFault = keyof typeof PAIR_FAULTS

/** The conditions ("weathers") of the witness during a fault, with their descriptions. */
export const WEATHERS = {
  well: 'healthy',
  slow: 'slow',
  away: 'unreachable',
  full: 'full',
  late: 'answering late',
  empty: 'not mounted at that machine',
} as const

export type Weather = keyof typeof WEATHERS

export interface PairDrillInit {
  readonly faults: number
  /** The kinds of fault, used in rotation. After each round the leader and follower swap. */
  readonly kinds: readonly PairFault[]
  /** The conditions of the witness, used in rotation. */
  readonly place: readonly Weather[]
  /** The factor by which time limits are multiplied. */
  readonly slack: number
  /** A new file for the client history, as JSON lines. */
  readonly history?: string
}

export interface PairTrial {
  readonly kind: PairFault
  readonly role: 'leader' | 'follower'
  readonly place: Weather
}

/** Seven entries, so that 84 faults cover every combination with six kinds and two roles. */
export const WEATHERS_IN_TURN: readonly Weather[] = [
  'well',
  'slow',
  'away',
  'empty',
  'full',
  'late',
  'well',
]

export function trialOf(
  { kinds, place }: Pick<PairDrillInit, 'kinds' | 'place'>,
  index: number,
): PairTrial {
  const [round, at] = [Math.floor(index / kinds.length), index % kinds.length]
  return {
    kind: kinds[at] ?? 'kill',
    role: (round + at) % 2 === 0 ? 'leader' : 'follower',
    place: place[index % place.length] ?? 'well',
  }
}
