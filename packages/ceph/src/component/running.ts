import { rm } from 'node:fs/promises'
import { join } from 'node:path'
import { isDeepStrictEqual } from 'node:util'
import { type Finding, ReconcileLoop, type RunningComponent } from '@mycelium/component'
import type { AbortOptions } from '@mycelium/interface'
import { advisedOf } from '@mycelium/interface/errors'
import { StorageClosedError } from '@mycelium/storage'
import { CEPH_KEY } from '@mycelium/storage/component'
import { KEY_FILES } from '../constants.ts'
import type { CEPH_COMMANDS } from './commands.ts'
import { describeCluster } from './describe.ts'
import { FINDINGS } from './findings.ts'
import { addCluster, removeCluster, showCluster } from './handlers.ts'
import { NodeProvider } from './provider.ts'
import { type Context, createStore } from './store.ts'

/** The pause between two test writes, and between two attempts to start the engine. */
const INTERVAL_MS = 10_000

/** Returns what keeps this node from using the cluster although it should. */
function faultsOf({ isHolder, failure, monitor }: NodeProvider): Finding[] {
  const trouble = failure ?? (monitor?.isWritable ? undefined : monitor?.condition)
  if (!isHolder || trouble === undefined) return []
  return [FINDINGS.ceph({ why: advisedOf(trouble) })]
}

export function createCeph(context: Context): RunningComponent<typeof CEPH_COMMANDS> {
  const stop = new AbortController()
  const { signal } = stop
  const store = createStore(context)
  const provider = new NodeProvider(context, store, signal)
  const deps = { context, store, provider }
  const started = new AsyncDisposableStack()
  const run = <Result>(options: AbortOptions, work: (until: AbortSignal) => Promise<Result>) =>
    context.askState(() => work(AbortSignal.any([signal, options.signal ?? signal])))
  return {
    start: async () => {
      // A daemon that was killed has left the key, to which this node may have lost its right.
      for (const file of KEY_FILES) await rm(join(context.folder, file), { force: true })
      const init = { name: 'ceph', intervalMs: INTERVAL_MS, failureLevel: 'debug', signal } as const
      const [changes, checks] = [new ReconcileLoop(context, init), new ReconcileLoop(context, init)]
      const mirror = store.follow({ key: CEPH_KEY }, () => changes.wake())
      const loops = [
        changes.run(async () => {
          const isChanged = !isDeepStrictEqual(store.values[0], provider.record)
          if (isChanged || (provider.isHolder && provider.failure)) await provider.follow()
          if (provider.monitor?.condition === undefined) checks.wake()
        }),
        checks.run(async () => await provider.monitor?.check()),
      ]
      started.use(provider)
      started.defer(async () => void (await Promise.all([mirror.stop(), ...loops])))
      context.provideCeph(provider)
    },
    handlers: {
      'ceph.add': (input, options) => run(options, (until) => addCluster(deps, input, until)),
      'ceph.show': (_, options) => run(options, (until) => showCluster(deps, until)),
      'ceph.remove': (input, options) => run(options, (until) => removeCluster(deps, input, until)),
    },
    offers: () => provider.offers,
    findings: () => faultsOf(provider),
    status: () => {
      const { view } = provider
      return { fields: view ? { ceph: describeCluster(view) } : {} }
    },
    [Symbol.asyncDispose]: async () => {
      context.provideCeph(undefined)
      stop.abort(new StorageClosedError())
      await started.disposeAsync()
    },
  }
}
