/** Returns a project to an earlier state: all of it, or all except its data. */
import { codeOf, NotReadyError } from '@mycelium/component'
import type { SnapshotView } from '@mycelium/storage/component'
import type { Call } from '../call.ts'
import type { Context } from '../context.ts'
import { withEngineRetries, withReadyEngine } from '../engine-access.ts'
import { checkStarted, guestOf } from '../guest.ts'
import type { ProjectRecord } from '../store.ts'
import { deploymentOf, parseDeployment, returnTo } from './deployment.ts'

/** Returns disk, record and ports to a snapshot. Returns the snapshot that undoes that. */
export async function rollBack(
  context: Context,
  record: ProjectRecord,
  snapshot: string,
  call: Call,
): Promise<SnapshotView> {
  const { vmDisks } = context
  const { name } = record
  await guestOf(context, record, call)
  const target = (await vmDisks.list(name, call)).find((one) => one.name === snapshot)
  const details = await deploymentOf(context, record, call)
  call.waitFor(`the guest of ${name} to shut down, and its disk to be rolled back`)
  const undo = await vmDisks.rollBack(name, snapshot, { details, signal: call.signal })
  const deployment = parseDeployment(target?.details)
  if (deployment) await returnTo(context, record, deployment, call)
  if ((await guestOf(context, record, call)).state !== 'stopped')
    await withReadyEngine(context, record, call, async () => {})
  return undo
}

/** Returns the Compose file, its files and the images to the previous version. */
export async function revert(
  context: Context,
  record: ProjectRecord,
  call: Call,
): Promise<string[]> {
  checkStarted(await guestOf(context, record, call))
  const previous = await deploymentOf(context, record, call)
  const { changes } = await withReadyEngine(context, record, call, (engine) => engine.revert(call))
  const deployment = parseDeployment(record.previous) ?? previous
  await returnTo(context, record, { ...deployment, stage: 'deployed' }, call)
  await context.records.change(record, () => ({ previous }), call)
  return changes
}

/**
 * Runs a change, and undoes it if a service with `failure_action: rollback` fails afterwards.
 *
 * @param before - the snapshot from before the change. Without one, nothing is watched.
 */
export async function undoingFailure<Result>(
  context: Context,
  { record, before }: { readonly record: ProjectRecord; readonly before: SnapshotView | undefined },
  call: Call,
  change: () => Promise<Result>,
): Promise<Result> {
  const [outcome] = await Promise.allSettled([change()])
  // Compose itself fails if a service waits for one that does not become healthy.
  const hasRun = outcome.status === 'fulfilled' || codeOf(outcome.reason) === 'ERR_COMPOSE_FAILED'
  if (before && hasRun) {
    const failures = await withEngineRetries(context, record, call, (engine) => {
      call.waitFor(`the health checks of ${record.name}`)
      return engine.awaitHealthy(call)
    })
    if (failures.length > 0) await undo(context, record, { before, failures }, call)
  }
  if (outcome.status === 'rejected') throw outcome.reason
  return outcome.value
}

async function undo(
  context: Context,
  { name }: ProjectRecord,
  { before, failures }: { readonly before: SnapshotView; readonly failures: readonly string[] },
  call: Call,
): Promise<never> {
  const why = failures.join('; ')
  call.onProgress(`rolling back, as failure_action asks: ${why}`)
  const failed = await rollBack(context, await context.records.get(name, call), before.name, call)
  throw new NotReadyError(
    `the new version of ${name} has failed, and its file, images and data were rolled back: ${why}`,
    {
      fix: `correct it. To look at it: mycelium clone ${name} NEW --from ${failed.name}`,
    },
  )
}
