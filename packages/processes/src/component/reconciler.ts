/** Keeps the listeners in line with the process table, and deletes old findings. */
import { ReconcileLoop } from '@mycelium/component'
import type { NodePolicy } from '../host-deps.ts'
import type { Context } from './context.ts'
import type { Listeners } from './listeners.ts'
import { isRecent, type PolicyDeps } from './members.ts'
import type { ProcessStore } from './store.ts'

/** How often an address that is in use is tried again, and old findings are deleted. */
const RETRY_INTERVAL_MS = 5_000

export interface ReconcilerDeps extends PolicyDeps {
  readonly store: ProcessStore
  readonly policy: NodePolicy
  readonly listeners: Listeners
}

/** Runs until the signal of `deps` aborts. */
export function runReconciler(context: Context, deps: ReconcilerDeps): Promise<void> {
  const { store, signal } = deps
  const init = { name: 'processes', intervalMs: RETRY_INTERVAL_MS, signal }
  const loop = new ReconcileLoop(context, init)
  store.watch(() => loop.wake(), signal)
  return loop.run(() => reconcile(deps))
}

async function reconcile(deps: ReconcilerDeps): Promise<void> {
  const { listeners, store, findings, policy, signal } = deps
  await listeners.reconcile(store.list())
  for (const finding of findings.all) {
    if (isRecent(deps, finding) || !policy.isManager()) continue
    await findings.replace(finding.node, (now) => (now && isRecent(deps, now) ? now : undefined), {
      signal,
    })
  }
}
