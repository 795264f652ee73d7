/** Chooses the steps of `drill soak` from a seed. */
import type { Random } from '@mycelium/interface'

export interface ScheduledStep<Kind> {
  readonly kind: Kind
  /** How many steps of this kind come before it. */
  readonly round: number
}

export interface SoakScheduleInit<Kind> {
  readonly count: number
  readonly kinds: readonly Kind[]
  /** The kinds that only the first round has, unless there are no others. */
  readonly once: readonly Kind[]
}

/** Returns `count` steps. Each round has every kind once, in a random order. */
export function scheduleSoak<Kind>(
  { count, kinds, once }: SoakScheduleInit<Kind>,
  random: Random,
): readonly ScheduledStep<Kind>[] {
  if (kinds.length === 0) throw new RangeError('kinds must not be empty')
  const repeated = kinds.filter((kind) => !once.includes(kind))
  const steps: ScheduledStep<Kind>[] = []
  for (let round = 0; steps.length < count; round++) {
    const left = [...new Set(round === 0 || repeated.length === 0 ? kinds : repeated)]
    while (left.length > 0)
      for (const kind of left.splice(random.below(left.length), 1)) steps.push({ kind, round })
  }
  return steps.slice(0, count)
}
