/** Takes snapshots of projects, on request and before a change. */
import { withRemedy } from '@mycelium/component'
import { within } from '@mycelium/interface/system'
import type { NewSnapshot, SnapshotView } from '@mycelium/storage/component'
import type { Call } from '../call.ts'
import type { Context } from '../context.ts'
import { withEngine } from '../engine-access.ts'
import { guestOf } from '../guest.ts'
import type { ProjectRecord } from '../store.ts'
import { deploymentOf } from './deployment.ts'

/** How long the guest has to write its caches. */
const SYNC_MS_MAX = 60_000
/** For how long a repeated deploy keeps the snapshot from before its failed attempt. */
const RETRY_MS_MAX = 3_600_000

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
  const details = await deploymentOf(context, record, options)
  return await context.vmDisks.take(record.name, { ...wish, details }, options)
}

/**
 * Takes the snapshot to which `rollback` returns. A failure is reported, and does not stop the
 * change, which may be the repair.
 */
export async function takeBeforeChange(
  context: Context,
  record: ProjectRecord,
  reason: 'deploy' | 'update',
  call: Call,
): Promise<SnapshotView | undefined> {
  const { name, stage } = record
  if (stage === 'deployed') {
    const previous = await deploymentOf(context, record, call)
    await context.records.change(record, () => ({ previous }), call)
  }
  try {
    const last = stage === 'deployed' ? undefined : (await context.vmDisks.list(name, call)).at(-1)
    if (last?.reason === reason && context.clock.unixMs() < last.time + RETRY_MS_MAX) return last
    const snapshot = await takeSnapshot(context, record, { reason }, call)
    call.onProgress(`took a snapshot; to undo this ${reason}: mycelium rollback ${name}`)
    return snapshot
  } catch (error) {
    call.signal.throwIfAborted()
    call.onProgress(`warning: no snapshot can undo this ${reason}: ${withRemedy(error)}`)
    return undefined
  }
}
