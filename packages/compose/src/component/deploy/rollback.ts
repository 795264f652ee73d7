/** Returns a project to an earlier state: all of it, or all except its data. */
import { randomUUID } from 'node:crypto'
import { UsageError } from '@mycelium/component'
import type { SnapshotView } from '@mycelium/storage/component'
import type { ProjectFingerprint } from '../../engine/apply/fingerprint.ts'
import type { Call } from '../call.ts'
import { mishapOf } from './events.ts'
import { begin, type Change, end, isInterruption, isUndo, succeed } from './change.ts'
import type { Context } from '../context.ts'
import { withEngineRetries, withReadyEngine } from '../guest/engine-access.ts'
import { checkStarted, guestOf } from '../guest/vm.ts'
import type { ProjectRecord, Underway } from '../store.ts'
import { awaitBoot } from '../guest/await-boot.ts'
import {
  deploymentOf,
  detailsOf,
  parseDetails,
  returnTo,
  revertedDeployment,
} from './deployment.ts'

/** Returns disk, record and ports to a snapshot. Returns the snapshot that undoes that. */
export async function rollBack(
  context: Context,
  record: ProjectRecord,
  snapshot: string,
  call: Call,
): Promise<SnapshotView> {
  const { vmDisks } = context
  const { name } = record
  call.waitFor(`the snapshots of ${name}`)
  await guestOf(context, record, call)
  const all = await vmDisks.list(name, call)
  const target = all.find((one) => one.name === snapshot)
  if (target === undefined) throw new UsageError(`${name} has no snapshot ${snapshot}`)
  const details = await detailsOf(context, record, call)
  const wanted = {
    to: { name: snapshot, time: target.time },
    details: target.details,
    lastUndo: all.findLast(isUndo)?.id,
  }
  const change = await begin(context, record, { kind: 'rollback', ...wanted }, call)
  call.waitFor(`the guest of ${name} to shut down, and its disk to be rolled back`)
  const undo = await vmDisks
    .rollBack(name, snapshot, { details, signal: call.signal })
    .catch(endingFailure(change, call))
  await publish(await endRollback(change, call), call)
  if ((await guestOf(context, record, call)).state !== 'stopped')
    await awaitBoot(context, record, call)
  return undo
}

/** Returns a `catch` handler that rethrows, and ends the change unless it goes on by itself. */
function endingFailure(change: Change, call: Call): (error: unknown) => Promise<never> {
  const { context, record, underway } = change
  const endUnlessPending = async (): Promise<void> => {
    if (!(await guestOf(context, record, call)).isRollingBack)
      await end(change, mishapOf(record.name, underway, 'failed'), call)
  }
  return async (error) => {
    if (!isInterruption(error, call)) await endUnlessPending().catch(() => {})
    throw error
  }
}

/** Reports a rollback whose disk has changed, and returns the change that publishes it. */
export async function endRollback(change: Change, call: Call): Promise<Change> {
  const underway = { id: randomUUID(), kind: 'publish', details: change.underway.details } as const
  await succeed(change, call, { underway, hasFailedChange: undefined })
  return { ...change, underway }
}

/** Makes the record, the ports and the names follow the disk, and ends the change. */
export async function publish(change: Change, call: Call): Promise<void> {
  const { context, record, underway } = change
  const details = parseDetails(underway.details)
  call.waitFor(`the gateways to publish the ports of ${record.name}`)
  if (details)
    await returnTo(context, record, details, { ...call, isRestored: underway.isRestored })
  await succeed(change, call, { hasFailedChange: undefined })
}

/** Returns the Compose file, its files and the images to the previous version. */
export async function revert(
  context: Context,
  record: ProjectRecord,
  call: Call,
): Promise<string[]> {
  checkStarted(await guestOf(context, record, call))
  const now = await withReadyEngine(context, record, call, async (engine) => {
    const found = await engine.fingerprint(call)
    // The preview rejects with the reason.
    if (found.revertsTo === undefined) await engine.previewRevert(call)
    return found
  })
  const change = await begin(context, record, await planRevert(context, record, now, call), call)
  return await applyRevert(change, call).catch(endingFailure(change, call))
}

export async function planRevert(
  context: Context,
  record: ProjectRecord,
  now: ProjectFingerprint,
  call: Call,
): Promise<Underway> {
  const previous = await deploymentOf(context, record, call)
  const details = { ...(revertedDeployment(record, now) ?? previous), stage: 'deployed', previous }
  const { revertTarget, revertsTo } = now
  return {
    id: randomUUID(),
    kind: 'revert',
    details,
    revertTarget,
    isToNewer: revertsTo === 'newer',
  }
}

/** Unlike the engine's revert, which would undo itself, this can be repeated. */
export async function applyRevert(change: Change, call: Call): Promise<string[]> {
  const { context, record, underway } = change
  const changes = await withEngineRetries(context, record, call, async (engine, own) => {
    call.waitFor(`the engine of ${record.name} to replace its services`)
    const isDone = (await engine.fingerprint(own)).revertTarget !== underway.revertTarget
    return isDone ? [] : (await engine.revert(own)).changes
  })
  await publish(change, call)
  return changes
}
