export const SURVIVALS = ['memory', 'disk', 'restart'] as const
export type Survival = (typeof SURVIVALS)[number]

interface SurvivalWords {
  /** What happens when the host fails. */
  readonly outcome: string
  readonly traffic: string
  readonly waiting: string
}

/**
 * How plans describe each mode. `npm run bench -- compose` measures the figures under emulation.
 */
export const SURVIVAL_COSTS: Readonly<Record<Survival, SurvivalWords>> = {
  memory: {
    outcome: 'goes on elsewhere with its memory and open connections',
    traffic: 'all changes of memory and disk; measured when idle: 130 kB/s',
    waiting: 'measured: 20 ms more for each answer; 1 to 10 s at a death',
  },
  disk: {
    outcome: 'boots elsewhere with all that was flushed',
    traffic: 'all that it writes; measured when idle: 30 kB/s',
    waiting: 'each flush waits for the copy; a boot at a death, measured: 20 to 30 s',
  },
  restart: {
    outcome: 'boots elsewhere with its files and images, and EMPTY volumes',
    traffic: 'what it writes outside volumes; measured when idle: 30 kB/s',
    waiting: 'a boot at a death',
  },
}
