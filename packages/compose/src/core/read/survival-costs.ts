export const SURVIVALS = ['memory', 'disk', 'restart'] as const
export type Survival = (typeof SURVIVALS)[number]

interface SurvivalWords {
  /** When its machine dies. */
  readonly outcome: string
  readonly traffic: string
  readonly waiting: string
}

/** What plans say of each choice. `npm run bench -- compose` measures it. */
export const SURVIVAL_COSTS: Readonly<Record<Survival, SurvivalWords>> = {
  memory: {
    outcome: 'goes on elsewhere with its memory and open connections',
    traffic: 'all changes of memory and disk',
    waiting: 'each answer waits for the copy; a moment at a death',
  },
  disk: {
    outcome: 'boots elsewhere with all that was flushed',
    traffic: 'all that it writes',
    waiting: 'each flush waits for the copy; a boot at a death',
  },
  restart: {
    outcome: 'boots elsewhere with its files and images, and EMPTY volumes',
    traffic: 'what it writes outside volumes',
    waiting: 'a boot at a death',
  },
}
