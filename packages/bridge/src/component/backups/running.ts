import { ReconcileLoop, type RunningComponent } from '@mycelium/component'
import type { HandlersOf } from '../commands.ts'
import type { HandlerDeps } from '../handlers/deps.ts'
import { adoptBridge } from './adopt-bridge.ts'
import { storeHandlers } from './handlers.ts'
import { storesIn } from './hosted-stores.ts'
import { Tunnels } from './tunnels.ts'

const ADOPT_RETRY_MS = 1_000

interface BackupsPart extends AsyncDisposable, Required<Pick<RunningComponent, 'irreplaceable'>> {
  readonly handlers: HandlersOf<'backups' | 'allow-deletion' | 'tunnel'>
  start(): void
}

/** Creates the part of the running component that keeps backups, and reaches those of its own. */
export function createBackupsPart(deps: HandlerDeps): BackupsPart {
  const { store, stores, membership, reconciler } = deps
  const tunnels = new Tunnels(reconciler.supervisors)
  const stopped = new AbortController()
  const { signal } = stopped
  const init = { name: 'recovered bridge', signal, intervalMs: Infinity, retryMs: ADOPT_RETRY_MS }
  let adopting: Promise<void> | undefined
  return {
    handlers: storeHandlers(deps, tunnels),
    start: () => {
      stores.start()
      adopting = new ReconcileLoop(deps, init).run(() => adoptBridge(deps, { signal }))
    },
    irreplaceable: async () =>
      storesIn(store.bridges)
        .filter(({ target }) => target.node === membership.node)
        .map(({ bridge }) => `the backups of ${bridge}`),
    [Symbol.asyncDispose]: async () => {
      stopped.abort()
      await adopting
      await tunnels[Symbol.asyncDispose]()
      await stores[Symbol.asyncDispose]()
    },
  }
}
