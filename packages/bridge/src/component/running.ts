import { onFullNode } from '@mycelium/access/component'
import type { RunningComponent } from '@mycelium/component'
import type { Commands } from './commands.ts'
import type { BridgesDeps } from './context.ts'
import { bridgeHandlers } from './handlers/bridges.ts'
import { exportHandlers } from './handlers/exports.ts'
import { importHandlers } from './handlers/imports.ts'
import { Reconciler } from './reconciler.ts'
import { BridgeStore } from './store.ts'

/** Creates the running component. */
export function createBridges(node: BridgesDeps): RunningComponent<Commands> {
  const context = { ...node, store: new BridgeStore(node) }
  const reconciler = new Reconciler(context)
  const deps = { ...context, reconciler }
  const handlers = { ...bridgeHandlers(deps), ...exportHandlers(deps), ...importHandlers(deps) }
  return {
    handlers: onFullNode<Commands>(context, handlers, 'bridges'),
    start: () => reconciler.start(),
    faults: () => reconciler.faults,
    status: () => ({ fields: {}, warnings: reconciler.warnings }),
    [Symbol.asyncDispose]: () => reconciler[Symbol.asyncDispose](),
  }
}
