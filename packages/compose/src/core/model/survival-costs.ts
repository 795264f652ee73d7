export const SURVIVALS = ['memory', 'disk', 'restart'] as const
export type Survival = (typeof SURVIVALS)[number]

interface SurvivalWords {
  /** What happens when the host fails. */
  readonly outcome: string
  readonly traffic: string
  readonly waiting: string
}

/** How plans describe each mode. The benchmarks `compose` and `density` measure the figures. */
export const SURVIVAL_COSTS: Readonly<Record<Survival, SurvivalWords>> = {
  memory: {
    outcome: 'continues on a standby with its memory and open connections',
    traffic: 'all changes of memory and disk, also while it is idle; ps shows how much',
    waiting: 'typically 20 ms more for each response; about 1 s for a failover',
  },
  disk: {
    outcome: 'reboots on a standby with all flushed data',
    traffic: 'all that it writes',
    waiting: 'each flush waits for the replica; a failover needs a reboot, typically 20 to 30 s',
  },
  restart: {
    outcome:
      'reboots on a standby with NEW containers and EMPTY volumes; only bind mounts keep data',
    traffic: 'what it writes outside volumes',
    waiting: 'a failover needs a reboot',
  },
}
