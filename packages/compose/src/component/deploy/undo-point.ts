/** Surrounds a deploy or an update with a snapshot, and undoes it if `failure_action` asks so. */
import { codeOf, NotReadyError, withRemedy } from '@mycelium/component'
import { conditionsOf, stateBy } from '../../core/status/project-health.ts'
import type { ProjectFingerprint } from '../../engine/apply/fingerprint.ts'
import type { Call } from '../call.ts'
import { mishapOf } from './events.ts'
import { type Change, end } from './change.ts'
import type { Context } from '../context.ts'
import { describeSettled } from '../status/describe.ts'
import { withEngineRetries } from '../guest/engine-access.ts'
import type { PendingChange, ProjectRecord } from '../store.ts'
import { hasJustChanged } from '../status/troubles.ts'
import { deploymentOf, revertedDeployment } from './deployment.ts'
import { rollBack } from './rollback.ts'
import { takeSnapshot } from './snapshot.ts'

/** For how long a repeated change keeps the snapshot from before its failed attempt. */
const RETRY_MS_MAX = 3_600_000

/** Returns undefined if the engine fails, which the change itself reports. */
export async function fingerprintOf(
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
 * Takes the snapshot to which `rollback` returns, and records the change as pending. A failed
 * snapshot is reported, and does not stop the change, which may be the repair.
 */
export async function beginChange(
  context: Context,
  record: ProjectRecord,
  reason: 'deploy' | 'update',
  call: Call,
): Promise<void> {
  const { name, pending: earlier } = record
  const now = await fingerprintOf(context, record, call)
  const baseline = call.isGuarded
    ? (await context.records.get(name, call)).guarded?.baseline
    : undefined
  // After an attempt that touched no service, the old version has gone on writing data.
  const isRepeated = earlier !== undefined && earlier.containers !== now?.containers
  const keepsSnapshot =
    !baseline && isRepeated && (await hasRecentSnapshot(context, name, earlier, call))
  const pending: PendingChange = {
    snapshot: keepsSnapshot
      ? earlier.snapshot
      : (baseline?.snapshot ?? (await trySnapshot(context, record, reason, call)))?.name,
    containers: keepsSnapshot ? earlier.containers : now?.containers,
    revertTarget: earlier?.revertTarget ?? now?.revertTarget,
    deployment: earlier?.deployment ?? (await deploymentOf(context, record, call)),
  }
  // A guarded change that is applied again must still be able to return to its former version.
  if (baseline) pending.replacesFailure = now?.revertTarget === baseline.former
  else if (earlier) pending.replacesFailure = earlier.replacesFailure || isUnpublished(earlier, now)
  else pending.replacesFailure = await isFailure(context, record, call)
  await context.records.change(record, () => ({ pending }), call)
}

/** True if the engine has completed a version that never got its ports, so none goes back to it. */
function isUnpublished(earlier: PendingChange, now: ProjectFingerprint | undefined): boolean {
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
async function isFailure(context: Context, record: ProjectRecord, call: Call): Promise<boolean> {
  if (!record.hasFailedChange || !hasJustChanged(context, record)) return false
  const services = await withEngineRetries(context, record, call, (engine) => engine.services(call))
  return stateBy(conditionsOf(services)) === 'degraded'
}

async function hasRecentSnapshot(
  { vmDisks, clock }: Context,
  name: string,
  { snapshot }: PendingChange,
  call: Call,
): Promise<boolean> {
  // A snapshot that cannot be listed cannot be used either.
  const all = await vmDisks.list(name, call).catch(() => [])
  return all.some((one) => one.name === snapshot && clock.unixMs() < one.time + RETRY_MS_MAX)
}

/** Returns the fields that end the pending change of a record, for a change that has succeeded. */
export async function endOfChange(
  context: Context,
  { name }: ProjectRecord,
  call: Call,
): Promise<Partial<ProjectRecord>> {
  const record = await context.records.get(name, call)
  if (record.pending === undefined) return {}
  const now = await fingerprintOf(context, record, call)
  return { pending: undefined, previous: revertedDeployment(record, now) }
}

/**
 * Runs the pending change, and undoes it if a service with `failure_action: rollback` fails
 * afterwards. Nothing is undone without a recent snapshot, or if no container has changed.
 */
export async function undoingFailure<Result>(
  own: Change,
  call: Call,
  change: () => Promise<Result>,
): Promise<Result> {
  const { context } = own
  const { name } = own.record
  const record = await context.records.get(name, call)
  const { snapshot, containers } = record.pending ?? {}
  if (call.isGuarded || snapshot === undefined || containers === undefined) return await change()
  // A deploy that changes nothing may find the pending change of an attempt long ago.
  if (!(await hasRecentSnapshot(context, name, { snapshot }, call))) return await change()
  const [outcome] = await Promise.allSettled([change()])
  // Compose itself fails if a service waits for one that does not become healthy.
  if (outcome.status === 'rejected' && codeOf(outcome.reason) !== 'ERR_COMPOSE_FAILED')
    throw outcome.reason
  const failures = await withEngineRetries(context, record, call, async (engine) => {
    if ((await engine.fingerprint(call)).containers === containers) return []
    call.waitFor(`the health checks of ${name}`)
    return await engine.awaitHealthy(call)
  }).catch((error: unknown) => {
    throw outcome.status === 'rejected' ? outcome.reason : error
  })
  if (failures.length > 0) await undo(own, { snapshot, failures }, call)
  if (outcome.status === 'rejected') throw outcome.reason
  return outcome.value
}

async function undo(
  change: Change,
  { snapshot, failures }: { readonly snapshot: string; readonly failures: readonly string[] },
  call: Call,
): Promise<never> {
  const { context, underway } = change
  const { name } = change.record
  const why = failures.join('; ')
  await end(change, mishapOf(name, underway, 'degraded'), call, { hasFailedChange: true })
  call.onProgress(`rolling back, as failure_action asks: ${why}`)
  const failed = await rollBack(context, await context.records.get(name, call), snapshot, call)
  await describeSettled(context, await context.records.get(name, call), call)
  throw new NotReadyError(
    `the new version of ${name} has failed, and its file, images and data were rolled back: ${why}`,
    { fix: `correct it. To look at it: mycelium clone ${name} NEW --from ${failed.name}` },
  )
}
