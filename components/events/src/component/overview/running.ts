import { NotReadyError, type RunningComponent } from '@mycelium/component'
import { type Overview, overviewOf } from '../../core/overview.ts'
import type { Context } from '../context.ts'
import type { OVERVIEW_COMMANDS } from './commands.ts'
import { gatherFacts } from './gather.ts'

export function createOverview(context: Context): RunningComponent<typeof OVERVIEW_COMMANDS> {
  const stopped = new AbortController()
  let underWay: Promise<Overview> | undefined
  return {
    handlers: {
      // A survey asks every machine, so concurrent callers share one.
      'overview.show': () =>
        (underWay ??= gatherFacts(context, stopped.signal)
          .then(overviewOf)
          .finally(() => (underWay = undefined))),
    },
    [Symbol.asyncDispose]: async () => stopped.abort(new NotReadyError('the node is stopping')),
  }
}
