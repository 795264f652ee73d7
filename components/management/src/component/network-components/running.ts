import { join } from 'node:path'
import { implement, NotReadyError, type RunningComponent, SUPPLIER_HOOK } from '@mycelium/component'
import { ArchiveExchange } from '../archive-exchange.ts'
import type { Commands } from './commands.ts'
import type { Context, Deps } from './context.ts'
import { handlersOf, supplierOf } from './handlers.ts'
import { answerTrial, TRIALS } from './peer-rpc.ts'
import { Reconciler } from './reconciler.ts'
import { ComponentStore } from './store.ts'

export function createNetworkComponents(node: Deps): RunningComponent<Commands> {
  const stop = new AbortController()
  const store = new ComponentStore(node)
  const archives = new ArchiveExchange(node, {
    kind: 'component',
    folder: join(node.folder, 'archives'),
  })
  const context: Context = { ...node, store, archives, stopped: stop.signal }
  const reconciler = new Reconciler(context)
  const { loop } = reconciler
  const ends = new AsyncDisposableStack()
  ends.use(reconciler)
  return {
    handlers: handlersOf(context, reconciler),
    hooks: [implement(SUPPLIER_HOOK, supplierOf(context, reconciler))],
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
