import { NotReadyError, type RunningComponent } from '@mycelium/component'
import type { Context } from '../context.ts'
import type { ALERT_COMMANDS } from './commands.ts'
import { handlersOf } from './handlers.ts'
import { Reconciler } from './reconciler.ts'
import type { AlertsConfig } from './settings.ts'
import { createReceiverStore } from './store.ts'

export function createAlerts(
  deps: Context,
  { alertDelaySeconds }: AlertsConfig,
): RunningComponent<typeof ALERT_COMMANDS> {
  const context = { ...deps, receivers: createReceiverStore(deps) }
  const stopped = new AbortController()
  const ends = new AsyncDisposableStack()
  const reconciler = new Reconciler(context, 1_000 * alertDelaySeconds, stopped.signal)
  return {
    start: () => {
      ends.use(context.receivers.follow(() => reconciler.loop.wake()))
      const reconciling = reconciler.run()
      ends.defer(() => reconciling)
    },
    handlers: handlersOf(context, stopped.signal),
    findings: () => reconciler.faults,
    [Symbol.asyncDispose]: async () => {
      stopped.abort(new NotReadyError('the node is stopping'))
      await ends.disposeAsync()
    },
  }
}
