/** Counts how often a network reacts to a failure while the drill injects none. */

export interface FalseAlarms {
  readonly takeovers: number
  /** The standbys that fell out of sync. */
  readonly standbys: number
  /** The elections that nodes called for because their leader's machine seemed to be down. */
  readonly elections: number
}

export const NO_ALARMS: FalseAlarms = { takeovers: 0, standbys: 0, elections: 0 }

/** What one poll shows of a VM that has an active host. */
export interface VmSighting {
  readonly epoch: string
  readonly protectedBy: readonly string[]
}

/** Adds what has happened between two polls. The standbys that a takeover costs do not count. */
export function withAlarms(alarms: FalseAlarms, before: VmSighting, now: VmSighting): FalseAlarms {
  if (now.epoch !== before.epoch) return { ...alarms, takeovers: alarms.takeovers + 1 }
  const lost = before.protectedBy.filter((node) => !now.protectedBy.includes(node))
  return { ...alarms, standbys: alarms.standbys + lost.length }
}

export function describeAlarms({ takeovers, standbys, elections }: FalseAlarms): string {
  return `false alarms: ${takeovers} takeovers, ${standbys} lost standbys, ${elections} elections`
}
