import type { RunningComponent } from '@mycelium/component'
import type { SERVICE_COMMANDS } from './commands.ts'
import type { ServicesContext } from './context.ts'
import { findingsOf, metricsOf, statusOf } from './describe.ts'
import { handlersOf } from './handlers.ts'
import { ServicesReconciler } from './reconciler.ts'
import { Registrations } from './registrations.ts'
import type { ServicesConfig } from './settings.ts'

/** Creates the services component. A node loads the code that probes and finds only to use it. */
export function createServices(
  context: ServicesContext,
  config: ServicesConfig,
): RunningComponent<typeof SERVICE_COMMANDS> {
  const reconciler = new ServicesReconciler(context)
  const registrations = new Registrations(context, config, reconciler.local)
  let droppedSeedsCount = 0
  return {
    start: async ({ signal }) => {
      await registrations.restore()
      reconciler.start(signal)
    },
    handlers: handlersOf(context, {
      reconciler,
      registrations,
      onDropped: (count) => (droppedSeedsCount += count),
    }),
    status: () => statusOf(context, reconciler, droppedSeedsCount),
    findings: ({ isPoll }) => (isPoll ? [] : findingsOf(reconciler, registrations.problems)),
    metrics: () => metricsOf(context),
    [Symbol.asyncDispose]: async () => {
      await registrations.settled()
      await reconciler.local[Symbol.asyncDispose]()
    },
  }
}
