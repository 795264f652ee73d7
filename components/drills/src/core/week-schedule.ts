/** Chooses the steps of `drill week` from a seed. */
import type { Random } from '@mycelium/interface'
import { scheduleSoak } from './soak-schedule.ts'

const STEPS_PER_SEED = 4

export interface WeekStep<Kind, Victim> {
  readonly operation: Kind
  readonly victim: Victim
}

export interface WeekScheduleInit<Kind, Victim> {
  /** From 1. */
  readonly seed: number
  readonly operations: readonly Kind[]
  readonly victims: readonly Victim[]
}

/**
 * The seeds divide one endless sequence among them. Each of its rounds has every operation once, in
 * a random order, and an operation has another victim in each round. So a few seeds in a row cover
 * everything, which independent choices would not.
 *
 * @param random - must be the same for all seeds
 */
export function scheduleWeek<Kind, Victim>(
  { seed, operations, victims }: WeekScheduleInit<Kind, Victim>,
  random: Random,
): readonly WeekStep<Kind, Victim>[] {
  const count = operations.length
  return Array.from({ length: STEPS_PER_SEED }, (_, index) => {
    const position = (seed - 1) * STEPS_PER_SEED + index
    const round = Math.floor(position / count)
    const order = scheduleSoak({ count, kinds: operations, once: [] }, random.fork(`${round}`))
    const operation = order[position % count]!.kind
    return { operation, victim: victims[(operations.indexOf(operation) + round) % victims.length]! }
  })
}
