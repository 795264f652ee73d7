/** What befalls one of two machines. */
export const PAIR_FAULTS = {
  kill: 'killed',
  freeze: 'frozen',
  unplug: 'cut off from everything',
  cut: 'cut off from the other',
  restart: 'stopped in good order',
  turns: 'killed, and back when the other is dead',
} as const

export type PairFault = keyof typeof PAIR_FAULTS

/** How the place is meanwhile. */
export const WEATHERS = {
  well: 'well',
  slow: 'slow',
  away: 'away',
  full: 'full',
  late: 'answering late',
  empty: 'not mounted at that machine',
} as const

export type Weather = keyof typeof WEATHERS

export interface PairDrillInit {
  readonly faults: number
  /** One after the other; after each round leader and follower change places. */
  readonly kinds: readonly PairFault[]
  /** One after the other. */
  readonly place: readonly Weather[]
  /** What is promised is stretched by this. */
  readonly slack: number
  /** File for what clients saw, as lines of JSON; it must not exist. */
  readonly history?: string
}

export interface PairTrial {
  readonly kind: PairFault
  readonly role: 'leader' | 'follower'
  readonly place: Weather
}

/** Seven against six kinds and two roles: 84 faults have all that can come together. */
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
