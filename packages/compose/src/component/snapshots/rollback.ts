/** Returns a project to an earlier state: all of it, or all except its data. */
import type { SnapshotView } from '@mycelium/storage/component'
import type { Call } from '../call.ts'
import type { Context } from '../context.ts'
import { withReadyEngine } from '../engine-access.ts'
import { checkStarted, guestOf } from '../guest.ts'
import type { ProjectRecord } from '../store.ts'
import { awaitBoot } from './await-boot.ts'
import {
  deploymentOf,
  detailsOf,
  parseDetails,
  returnTo,
  revertedDeployment,
} from './deployment.ts'

const RETURN_MS_MAX = 120_000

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
  const details = await detailsOf(context, record, call)
  call.waitFor(`the guest of ${name} to shut down, and its disk to be rolled back`)
  const undo = await vmDisks.rollBack(name, snapshot, { details, signal: call.signal })
  const earlier = parseDetails(target?.details)
  // The disk has changed, so the record and the ports follow even if the caller has gone.
  if (earlier)
    await returnTo(context, record, earlier, { signal: AbortSignal.timeout(RETURN_MS_MAX) })
  if ((await guestOf(context, record, call)).state !== 'stopped')
    await awaitBoot(context, record, call)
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
  const [now, { changes }] = await withReadyEngine(
    context,
    record,
    call,
    async (engine) => [await engine.fingerprint(call), await engine.revert(call)] as const,
  )
  const deployment = revertedDeployment(record, now) ?? previous
  await returnTo(context, record, { ...deployment, stage: 'deployed', previous }, call)
  return changes
}
