/** Handles the commands that register and find services. */
import type { RunningComponent } from '@mycelium/component'
import { untilPublished } from '../../discovery/record-publisher.ts'
import type { SERVICE_COMMANDS } from './commands.ts'
import type { ServicesContext } from './context.ts'
import { describeInstance } from './describe.ts'
import type { ServicesReconciler } from './reconciler.ts'
import type { Registrations } from './registrations.ts'

interface Parts {
  readonly reconciler: ServicesReconciler
  readonly registrations: Registrations
  /** Counts the seed files that a search has ignored. */
  readonly onDropped: (count: number) => void
}

export function handlersOf(
  context: ServicesContext,
  { reconciler, registrations, onDropped }: Parts,
): RunningComponent<typeof SERVICE_COMMANDS>['handlers'] {
  return {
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
      onDropped(found.dropped.length)
      return found
    },
  }
}
