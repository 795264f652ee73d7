import { join } from 'node:path'
import {
  type Links,
  type NodeContext,
  NotReadyError,
  type RunningComponent,
} from '@mycelium/component'
import type { PrimaryState } from '@mycelium/spores/component'
import { ArchiveExchange } from '../archive-exchange.ts'
import type { Commands } from './commands.ts'
import type { Context } from './context.ts'
import { handlersOf, supplierOf } from './handlers.ts'
import { answerTrial, TRIALS } from './peer-rpc.ts'
import { Reconciler } from './reconciler.ts'
import { ComponentStore } from './store.ts'

export function createNetworkComponents(
  node: NodeContext & PrimaryState & Links,
): RunningComponent<Commands> {
  const { loader, folder } = node
  if (loader === undefined) throw new TypeError('context must have a loader')
  const stop = new AbortController()
  const store = new ComponentStore(node)
  const archives = new ArchiveExchange(node, {
    kind: 'component',
    folder: join(folder, 'archives'),
  })
  const context: Context = { ...node, loader, store, archives, stopped: stop.signal }
  const reconciler = new Reconciler(context)
  const { loop } = reconciler
  const ends = new AsyncDisposableStack()
  ends.use(reconciler)
  return {
    handlers: handlersOf(context, reconciler),
    supplier: supplierOf(context, reconciler),
    // It loads nothing before it returns, so no component can fail or delay the daemon's start.
    start: async () => {
      await archives
        .open()
        .catch((error: unknown) => node.logger.log('warn', 'failed to list components', { error }))
      ends.use(store.follow(() => loop.wake()))
      ends.use(
        TRIALS.serve(node, (asked, { from }) => answerTrial(context, reconciler, from, asked)),
      )
      const running = [archives.serve(stop.signal), loop.run(() => reconciler.reconcile())]
      ends.defer(async () => void (await Promise.all(running)))
    },
    isBusy: () => archives.ids.length > 0 || reconciler.components.length > 0,
    offers: () => archives.offers(),
    findings: () => reconciler.components.flatMap(({ fault }) => fault ?? []),
    [Symbol.asyncDispose]: async () => {
      stop.abort(new NotReadyError('the node is stopping'))
      await ends.disposeAsync()
    },
  }
}
