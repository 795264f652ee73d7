import type { Departure, DrainHooks } from '@mycelium/component'
import type { AbortOptions } from '@mycelium/interface'
import { dutiesOf } from './duties.ts'
import { bringBack, moveAway } from './moves.ts'
import { type DrainDeps, surveyVms, type VmSurvey } from './survey.ts'

/** Returns the part of VMs in a drain. All of it is done by the managing node. */
export function drainHooksOf(deps: DrainDeps): DrainHooks {
  /** A VM that fails does not keep the others from their step. */
  const forEach = async <Result>(
    departure: Departure,
    options: AbortOptions,
    step: (survey: VmSurvey) => Result | Promise<Result>,
  ): Promise<Result[]> => {
    if (departure.scope !== 'network') return []
    const steps = (await surveyVms(deps, departure, options)).map(async (one) => await step(one))
    await Promise.allSettled(steps)
    return await Promise.all(steps)
  }
  return {
    beforeLeaving: async (departure, options) =>
      (await forEach(departure, options, (one) => dutiesOf(one, departure))).flat(),
    drain: async (departure, options) => {
      await forEach(departure, options, (one) => moveAway(deps, one, departure, options))
    },
    resume: async (departure, options) => {
      const step = (one: VmSurvey) => bringBack(deps, one, departure, options)
      return (await forEach(departure, options, step)).flatMap((wait) => wait ?? [])
    },
  }
}
