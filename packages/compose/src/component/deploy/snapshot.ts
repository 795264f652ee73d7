/** Takes snapshots of projects. */
import { within } from '@mycelium/interface/system'
import type { NewSnapshot, SnapshotView } from '@mycelium/storage/component'
import type { Call } from '../call.ts'
import type { Context } from '../context.ts'
import { withEngine } from '../guest/engine-access.ts'
import { guestOf } from '../guest/vm.ts'
import type { ProjectRecord } from '../store.ts'
import { readDetails } from './deployment.ts'

/** How long the guest has to write its caches. */
const SYNC_MS_MAX = 60_000

export async function takeSnapshot(
  context: Context,
  record: ProjectRecord,
  wish: NewSnapshot,
  options: Call,
): Promise<SnapshotView> {
  const { state } = await guestOf(context, record, options)
  options.waitFor(`a snapshot of ${record.name}`)
  if (state === 'running') {
    // A project whose engine is broken needs its snapshot most, and gets it without the caches.
    await within(SYNC_MS_MAX, options.signal, (signal) =>
      withEngine(context, record, (engine) => engine.sync({ signal })),
    ).catch(() => options.signal.throwIfAborted())
  }
  const details = await readDetails(context, record, options)
  return await context.vmDisks.take(record.name, { ...wish, details }, options)
}

/** True for the snapshot that a rollback takes first. */
export const isRollbackSnapshot = ({ reason }: SnapshotView): boolean => reason === 'rollback'
