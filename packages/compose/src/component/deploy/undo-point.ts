/**
 * An undo point says what was true before a deploy or an update: a snapshot, the engine's
 * fingerprint and the deployment. The record has it as `pending` until the change is applied.
 */
import { randomUUID } from 'node:crypto'
import { codeOf, withRemedy } from '@mycelium/component'
import { conditionsOf, stateBy } from '../../core/status/project-health.ts'
import type { ProjectFingerprint } from '../../engine/apply/fingerprint.ts'
import type { Call } from '../call.ts'
import type { Context } from '../context.ts'
import { withEngineRetries } from '../guest/engine-access.ts'
import { hasJustChanged } from '../status/troubles.ts'
import type { JournalEntry, ProjectRecord, UndoPoint } from '../store.ts'
import { type Deployment, parseDeployment, readDeployment } from './deployment.ts'
import { takeSnapshot } from './snapshot.ts'

/** The time for which a repeated change keeps the snapshot from before its failed attempt. */
const SNAPSHOT_AGE_MS_MAX = 3_600_000

/** Returns undefined if the engine fails, which the change itself reports. */
export async function readFingerprint(
  context: Context,
  record: ProjectRecord,
  call: Call,
): Promise<ProjectFingerprint | undefined> {
  return await withEngineRetries(context, record, call, (engine) =>
    engine.fingerprint(call).catch((error: unknown) => {
      if (codeOf(error) !== 'ERR_COMPOSE_ENGINE_REFUSED') throw error
      return undefined
    }),
  )
}

/**
 * Takes the snapshot to which `rollback` returns, and stores the undo point. A failed snapshot is
 * reported, and does not stop the change, which may be the repair.
 */
export async function saveUndoPoint(
  context: Context,
  record: ProjectRecord,
  reason: 'deploy' | 'update',
  call: Call,
): Promise<void> {
  const { name, pending: earlier } = record
  const now = await readFingerprint(context, record, call)
  const baseline = call.isGuarded
    ? (await context.records.get(name, call)).guarded?.baseline
    : undefined
  // After an attempt that touched no service, the old version has gone on writing data.
  const isRepeated = earlier !== undefined && earlier.containers !== now?.containers
  const keepsSnapshot =
    !baseline && isRepeated && (await isRecentSnapshot(context, name, earlier.snapshot, call))
  const pending: UndoPoint = {
    snapshot: keepsSnapshot
      ? earlier.snapshot
      : (baseline?.snapshot ?? (await trySnapshot(context, record, reason, call)))?.name,
    containers: keepsSnapshot ? earlier.containers : now?.containers,
    revertTarget: earlier?.revertTarget ?? now?.revertTarget,
    deployment: earlier?.deployment ?? (await readDeployment(context, record, call)),
  }
  // A guarded change that is applied again must still be able to return to its former version.
  if (baseline) pending.replacesFailure = now?.revertTarget === baseline.former
  else if (earlier) pending.replacesFailure = earlier.replacesFailure || isUnpublished(earlier, now)
  else pending.replacesFailure = await isStillFailing(context, record, call)
  await context.records.change(record, () => ({ pending }), call)
}

/** True if the engine has completed a version that never got its ports, so none goes back to it. */
function isUnpublished(earlier: UndoPoint, now: ProjectFingerprint | undefined): boolean {
  return now?.version !== undefined && now.revertTarget !== earlier.revertTarget
}

async function trySnapshot(
  context: Context,
  record: ProjectRecord,
  reason: 'deploy' | 'update',
  call: Call,
): Promise<{ readonly name: string } | undefined> {
  try {
    const snapshot = await takeSnapshot(context, record, { reason }, call)
    const undo = `mycelium rollback ${record.name} --keep-data`
    call.onProgress(`took a snapshot; to undo this ${reason} and keep all data: ${undo}`)
    return snapshot
  } catch (error) {
    call.signal.throwIfAborted()
    call.onProgress(`warning: no snapshot can undo this ${reason}: ${withRemedy(error)}`)
    return undefined
  }
}

/**
 * True if the last change has just failed, and its services still do. A version that has recovered
 * or was left for long may have changed the data, so a revert must not pass over it.
 */
async function isStillFailing(
  context: Context,
  record: ProjectRecord,
  call: Call,
): Promise<boolean> {
  if (!record.hasFailedChange || !hasJustChanged(context, record)) return false
  const services = await withEngineRetries(context, record, call, (engine) => engine.services(call))
  return stateBy(conditionsOf(services)) === 'degraded'
}

export async function isRecentSnapshot(
  { vmDisks, clock }: Context,
  name: string,
  snapshot: string | undefined,
  call: Call,
): Promise<boolean> {
  // A snapshot that cannot be listed cannot be used either.
  const all = await vmDisks.list(name, call).catch(() => [])
  return all.some((one) => one.name === snapshot && clock.unixMs() < one.time + SNAPSHOT_AGE_MS_MAX)
}

/** Returns the fields for an applied change. Its undo point becomes the target of a revert. */
export async function retireUndoPoint(
  context: Context,
  name: string,
  call: Call,
): Promise<Partial<ProjectRecord>> {
  const record = await context.records.get(name, call)
  if (record.pending === undefined) return {}
  const now = await readFingerprint(context, record, call)
  return { pending: undefined, previous: deploymentAfterRevert(record, now) }
}

/** Returns the deployment of the undo point, if that one was complete. */
export function lastGoodOf({ pending }: ProjectRecord): Deployment | undefined {
  const deployment = parseDeployment(pending?.deployment)
  return deployment?.stage === 'deployed' ? deployment : undefined
}

/** Returns the journal entry of a revert to the engine's previous version. */
export async function revertEntryOf(
  context: Context,
  record: ProjectRecord,
  now: ProjectFingerprint,
  call: Call,
): Promise<JournalEntry> {
  const previous = await readDeployment(context, record, call)
  const details = {
    ...(deploymentAfterRevert(record, now) ?? previous),
    stage: 'deployed',
    previous,
  }
  const isToNewer = now.revertsTo === 'newer'
  return { id: randomUUID(), kind: 'revert', details, revertTarget: now.revertTarget, isToNewer }
}

/** Returns the deployment that belongs to the version to which the engine would revert now. */
function deploymentAfterRevert(
  { pending, previous }: ProjectRecord,
  now: ProjectFingerprint | undefined,
): Deployment | undefined {
  const isNewer = pending !== undefined && pending.revertTarget !== now?.revertTarget
  return parseDeployment(isNewer ? pending.deployment : previous)
}
