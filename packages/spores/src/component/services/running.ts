import type { RunningComponent } from '@mycelium/component'
import { untilPublished } from '../../discovery/record-publisher.ts'
import type { SERVICE_COMMANDS } from './commands.ts'
import type { ServicesContext } from './context.ts'
import { describeInstance, metricsOf, statusOf } from './describe.ts'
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
    handlers: {
      'service.register': async (input) => {
        const instance = await registrations.add(input)
        await untilPublished(reconciler.publish(), context.clock)
        return describeInstance(context, reconciler, instance)
      },
      'service.deregister': async (input) => {
        await registrations.remove(input)
        await untilPublished(reconciler.publish(), context.clock)
        return {}
      },
      'service.list': () => ({
        instances: reconciler.instances.map((one) => describeInstance(context, reconciler, one)),
      }),
      'service.find': async ({ service }, options) => {
        const found = await (await import('./find.ts')).findAsMember(context, service, options)
        droppedSeedsCount += found.dropped.length
        return found
      },
    },
    status: () => statusOf(context, reconciler, registrations.problems, droppedSeedsCount),
    metrics: () => metricsOf(context),
    [Symbol.asyncDispose]: async () => {
      await registrations.settled()
      await reconciler.local[Symbol.asyncDispose]()
    },
  }
}
