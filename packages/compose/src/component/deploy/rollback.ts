/** Returns a project to an earlier version: a rollback takes the data along, a revert keeps it. */
import { randomUUID } from 'node:crypto'
import { UsageError } from '@mycelium/component'
import type { SnapshotView } from '@mycelium/storage/component'
import type { Call } from '../call.ts'
import type { Context } from '../context.ts'
import { awaitBoot } from '../guest/await-boot.ts'
import { withReadyEngine } from '../guest/engine-access.ts'
import { checkStarted, guestOf } from '../guest/vm.ts'
import type { JournalEntry, ProjectRecord } from '../store.ts'
import { Change } from './change.ts'
import { type Details, parseDetails, readDetails, returnToDeployment } from './deployment.ts'
import { handlingErrors } from './failure.ts'
import { isRollbackSnapshot } from './snapshot.ts'
import { revertEntryOf } from './undo-point.ts'

/** Returns disk, record and ports to a snapshot. Resolves with the snapshot that undoes that. */
export async function rollBack(
  context: Context,
  name: string,
  snapshot: string,
  call: Call,
): Promise<SnapshotView> {
  const record = await context.records.get(name, call)
  const entry = await rollbackEntryOf(context, record, snapshot, call)
  return await rollBackBy(context, record, entry, call)
}

/** Returns the journal entry of a rollback to a snapshot. */
export async function rollbackEntryOf(
  context: Context,
  record: ProjectRecord,
  snapshot: string,
  call: Call,
): Promise<JournalEntry> {
  const { name } = record
  call.waitFor(`the snapshots of ${name}`)
  await guestOf(context, record, call)
  const all = await context.vmDisks.list(name, call)
  const target = all.find((one) => one.name === snapshot)
  if (target === undefined) throw new UsageError(`${name} has no snapshot ${snapshot}`)
  const to = { name: snapshot, time: target.time }
  const lastUndo = all.findLast(isRollbackSnapshot)?.id
  return { id: randomUUID(), kind: 'rollback', to, details: target.details, lastUndo }
}

/** Like {@link rollBack}, for an entry that the record may have already. */
export async function rollBackBy(
  context: Context,
  record: ProjectRecord,
  entry: JournalEntry,
  call: Call,
): Promise<SnapshotView> {
  const details = await readDetails(context, record, call)
  const change = await Change.begin(context, record.name, entry, call)
  const undo = await handlingErrors(change, call, () => rollBackDisk(change, details, call))
  await change.complete('rolling-back', call)
  await publishAndEnd(change, call)
  if ((await guestOf(context, change.record, call)).state !== 'stopped')
    await awaitBoot(context, change.record, call)
  return undo
}

/** The work of the state `rolling-back`. `details` describe the disk that it leaves. */
export function rollBackDisk(
  { context, name, entry }: Change,
  details: Details,
  { waitFor, signal }: Call,
): Promise<SnapshotView> {
  waitFor(`the guest of ${name} to shut down, and its disk to be rolled back`)
  return context.vmDisks.rollBack(name, entry.to?.name ?? '', { details, signal })
}

/** Returns the Compose file, its files and the images to the previous version. */
export async function revert(context: Context, name: string, call: Call): Promise<string[]> {
  const record = await context.records.get(name, call)
  checkStarted(await guestOf(context, record, call))
  const now = await withReadyEngine(context, record, call, async (engine) => {
    const found = await engine.fingerprint(call)
    // The preview rejects with the reason.
    if (found.revertsTo === undefined) await engine.previewRevert(call)
    return found
  })
  const entry = await revertEntryOf(context, record, now, call)
  const change = await Change.begin(context, name, entry, call)
  const changes = await handlingErrors(change, call, () => applyRevert(change, call))
  await publishAndEnd(change, call)
  return changes
}

/** The state `reverting`. Unlike the engine's revert, which would undo itself, it can repeat. */
export async function applyRevert(change: Change, call: Call): Promise<string[]> {
  const changes = await change.withEngine(call, async (engine, own) => {
    call.waitFor(`the engine of ${change.name} to replace its services`)
    const isDone = (await engine.fingerprint(own)).revertTarget !== change.entry.revertTarget
    return isDone ? [] : (await engine.revert(own)).changes
  })
  await change.complete('reverting', call)
  return changes
}

/** Makes the record, the ports and the names match the disk, and ends the change. */
export async function publishAndEnd(change: Change, call: Call): Promise<void> {
  const { context, record, entry } = change
  const details = parseDetails(entry.details)
  call.waitFor(`the gateways to publish the ports of ${record.name}`)
  if (details)
    await returnToDeployment(context, record, details, { ...call, isRestored: entry.isRestored })
  await change.complete('publishing', call)
}
