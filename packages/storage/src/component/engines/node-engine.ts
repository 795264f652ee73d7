import { NotReadyError } from '@mycelium/component'
import type { AbortOptions } from '@mycelium/interface'
import type { EmbeddedEngine, SnapshotEngine } from '../../embedded/embedded-engine.ts'
import { StorageNoEngineError } from '../../errors.ts'
import { giveUp } from '../../leases/volume-leases.ts'
import type { CephProvider } from './ceph-provider.ts'
import { isOnCeph } from '../definitions/volume-id.ts'

/** All engines of a node as one. The members for replicas are those of the embedded engine. */
export type NodeEngine = SnapshotEngine &
  Pick<EmbeddedEngine, 'dataPath' | 'addEventListener' | 'discardBrokenCopy'>

/** Returns an engine that passes each call to the engine of its volume. */
export function combineEngines(
  embedded: EmbeddedEngine,
  ceph: CephProvider,
  stopped: AbortSignal,
): NodeEngine {
  const of = async (id: string, options: AbortOptions | undefined): Promise<SnapshotEngine> =>
    isOnCeph(id) ? await ceph.engine(options?.signal ?? stopped) : embedded
  const remove = async (id: string, options?: AbortOptions): Promise<void> => {
    try {
      const engine = await of(id, options)
      const { state, message } = ceph.conditionOf()
      if (isOnCeph(id) && state === 'unavailable') throw new NotReadyError(message)
      await engine.remove(id, options)
    } catch (error) {
      if (!(error instanceof StorageNoEngineError)) throw error
      // The cluster was removed from the network, so only the record is left to delete.
      const lease = await embedded.acquire(id, { ...options, wait: false })
      await lease.update(new Uint8Array(), options).finally(() => giveUp(lease))
    }
  }
  return {
    dataPath: embedded.dataPath,
    addEventListener: embedded.addEventListener.bind(embedded),
    discardBrokenCopy: (id, options) => embedded.discardBrokenCopy(id, options),
    // Records are in the leases, which every node can read.
    status: (id, options) => embedded.status(id, options),
    remove,
    create: async (id, spec, on, options) => (await of(id, options)).create(id, spec, on, options),
    acquire: async (id, options) => (await of(id, options)).acquire(id, options),
    open: async (id, init, options) => (await of(id, options)).open(id, init, options),
    attach: async (id, writer, options) => (await of(id, options)).attach(id, writer, options),
    snapshots: {
      list: async (id, options) => (await of(id, options)).snapshots.list(id, options),
      open: async (id, one, options) => (await of(id, options)).snapshots.open(id, one, options),
      remove: async (id, one, options) =>
        (await of(id, options)).snapshots.remove(id, one, options),
    },
  }
}
