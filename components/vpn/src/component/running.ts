import { onFullNode } from '@mycelium/access/component'
import type { RunningComponent } from '@mycelium/component'
import type { VPN_COMMANDS } from './commands.ts'
import type { Context } from './context.ts'
import { deviceHandlers, serverHandlers } from './handlers.ts'
import { Reconciler } from './reconciler.ts'
import { createStore } from './store.ts'

/** Creates the running component. */
export function createVpn(context: Context): RunningComponent<typeof VPN_COMMANDS> {
  const store = createStore(context)
  const reconciler = new Reconciler(context, store)
  const deps = { ...context, store, reconciler }
  return {
    handlers: onFullNode<typeof VPN_COMMANDS>(context, {
      ...serverHandlers(deps),
      ...deviceHandlers(deps),
    }),
    start: () => reconciler.start(),
    offers: () => reconciler.address.offers,
    findings: () => reconciler.findings,
    [Symbol.asyncDispose]: () => reconciler[Symbol.asyncDispose](),
  }
}
