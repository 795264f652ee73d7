import { onFullNode } from '@mycelium/access/component'
import type { RunningComponent } from '@mycelium/component'
import { Stores } from './backups/peer-rpc.ts'
import { createBackupsPart } from './backups/running.ts'
import type { Commands } from './commands.ts'
import type { BridgesDeps } from './context.ts'
import { bridgeHandlers } from './handlers/bridges.ts'
import { exportHandlers } from './handlers/exports.ts'
import { importHandlers } from './handlers/imports.ts'
import { Reconciler } from './reconciler.ts'
import { BridgeStore } from './store.ts'

/** Creates the running component. */
export function createBridges(node: BridgesDeps): RunningComponent<Commands> {
  const store = new BridgeStore(node)
  const context = { ...node, store, stores: new Stores({ ...node, store }) }
  const reconciler = new Reconciler(context)
  const deps = { ...context, reconciler }
  const backups = createBackupsPart(deps)
  const handlers = { ...bridgeHandlers(deps), ...exportHandlers(deps), ...importHandlers(deps) }
  return {
    handlers: onFullNode<Commands>(context, { ...handlers, ...backups.handlers }, 'bridges'),
    start: () => {
      reconciler.start()
      backups.start()
    },
    irreplaceable: backups.irreplaceable,
    findings: (asked) => reconciler.findings(asked),
    [Symbol.asyncDispose]: async () => {
      await backups[Symbol.asyncDispose]()
      await reconciler[Symbol.asyncDispose]()
    },
  }
}
