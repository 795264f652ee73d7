/** The states `applying` and `verifying`. Any full node can run them, as often as it takes. */
import { codeOf, NotReadyError } from '@mycelium/component'
import type { OpenContent, ProjectSource } from '../../core/model/project-source.ts'
import { rollsBackOnFailure } from '../../core/status/failure-action.ts'
import { isTroubled } from '../../core/status/project-health.ts'
import { digest } from '../../engine/api/digest.ts'
import type { ProjectChanges } from '../../engine/apply/apply.ts'
import type { ProjectEngine } from '../../engine/project-engine.ts'
import { type Call, SHARED_STATE } from '../call.ts'
import type { ProjectView } from '../commands.ts'
import { findGuest, isolatedNote } from '../guest/vm.ts'
import { publishSite, siteOf } from '../https/sites.ts'
import { ProjectNetworks } from '../private-networks/membership.ts'
import { describeSettled, wayBack } from '../status/describe.ts'
import type { ProjectRecord } from '../store.ts'
import type { Change } from './change.ts'
import { type Deployment, publishPorts, recordFieldsOf } from './deployment.ts'
import { asResumed, failureEvent } from './events.ts'
import { rollBackBy, rollbackEntryOf } from './rollback.ts'
import { isRecentSnapshot, retireUndoPoint } from './undo-point.ts'

/** All that a deploy needs besides its files. It has secrets, so only the guest keeps it. */
export interface Order {
  /** The id of its change. */
  readonly id: string
  readonly source: ProjectSource
  /** What it sets outside the disk. */
  readonly deployment: Deployment
  /** True if the ports of `deployment` are published already. */
  readonly isPublished: boolean
}

/** The journal has this digest, since a project's admin must not publish by editing an order. */
export const sealOf = ({ id, deployment, isPublished }: Order): string =>
  digest([id, deployment, isPublished])

/** Returns the order that the guest has for a deploy, unless it lacks the journal's seal. */
export async function readOrder(change: Change, call: Call): Promise<Order | undefined> {
  const { seal } = change.entry
  if (seal === undefined) return undefined
  const stored = await change.withEngine(call, (engine) => engine.readDocument('order', call))
  // SAFETY: the seal covers all that reaches beyond the guest.
  const order = stored as Order | undefined
  return order && sealOf(order) === seal ? order : undefined
}

/** Applies a deploy: it replaces the services, and then publishes their ports and names. */
export async function applyOrder(
  change: Change,
  { source, deployment, isPublished }: Order,
  open: OpenContent,
  call: Call,
): Promise<ProjectChanges> {
  const { context, name } = change
  const replace = () =>
    withPulls(change, 'apply the project', call, (engine, { onProgress }) => {
      const { replacesFailure } = change.record.pending ?? {}
      return engine.apply(source, { open, onProgress, replacesFailure, signal: call.signal })
    })
  const done = await (rollsBackOnFailure(source.model)
    ? withFailureAction(change, call, replace)
    : replace())
  if (!isPublished) {
    call.waitFor(`the gateways to publish the ports of ${name}`)
    await publishPorts(context, change.record, deployment, call)
  }
  await publishSite(context, name, deployment.https, call)
  await new ProjectNetworks(context, change.record).returnTo(deployment.networks, call)
  const retired = await retireUndoPoint(context, name, call)
  call.waitFor(SHARED_STATE)
  await completeApplying(change, { ...retired, ...recordFieldsOf(deployment) }, call)
  return done
}

/** Applies an update: it replaces the services whose images have changed. */
export async function applyUpdate(change: Change, call: Call): Promise<string[]> {
  const { context, name } = change
  const { changes } = await withFailureAction(change, call, () =>
    withPulls(change, 'update the images', call, (engine) =>
      engine.update({ ...call, replacesFailure: change.record.pending?.replacesFailure }),
    ),
  )
  // An update does not complete a deploy that has failed.
  const isDeployed = change.record.stage === 'deployed'
  await completeApplying(change, isDeployed ? await retireUndoPoint(context, name, call) : {}, call)
  return changes
}

/** Runs work that may pull images. If it fails in a guest without egress, the error says so. */
export async function withPulls<Result>(
  change: Change,
  purpose: string,
  call: Call,
  work: (engine: ProjectEngine, call: Call) => Promise<Result>,
): Promise<Result> {
  try {
    return await change.withEngine(call, (engine, own) => {
      call.waitFor(`the engine of ${change.name} to ${purpose}`)
      return work(engine, own)
    })
  } catch (error) {
    if (error instanceof Error && codeOf(error) === 'ERR_COMPOSE_FAILED') {
      // The gateways of a new guest open while it boots, so read its current state.
      const vm = await findGuest(change.context, change.record, call).catch(() => undefined)
      if (vm?.isIsolated) error.message += `; ${isolatedNote(change)}`
      else if (vm?.noWayOut !== undefined) error.message += `; ${vm.noWayOut}`
    }
    throw error
  }
}

function completeApplying(change: Change, fields: Partial<ProjectRecord>, call: Call) {
  // An earlier attempt may have retired the undo point.
  const hasReplaced = fields.previous !== undefined || change.entry.hasReplaced
  return change.complete('applying', call, fields, { hasReplaced })
}

/**
 * Runs `replace`. If a service with `failure_action: rollback` fails afterwards, it ends the
 * change, rolls the project back with its data, and rejects. That needs a recent snapshot, and a
 * container that has changed.
 */
async function withFailureAction<Result>(
  change: Change,
  call: Call,
  replace: () => Promise<Result>,
): Promise<Result> {
  const { context, name } = change
  const { snapshot, containers } = (await change.reload(call)).pending ?? {}
  if (call.isGuarded || snapshot === undefined || containers === undefined) return await replace()
  // A deploy that changes nothing may find the undo point of an attempt long ago.
  if (!(await isRecentSnapshot(context, name, snapshot, call))) return await replace()
  const [outcome] = await Promise.allSettled([replace()])
  // Compose itself fails if a service waits for one that does not become healthy.
  if (outcome.status === 'rejected' && codeOf(outcome.reason) !== 'ERR_COMPOSE_FAILED')
    throw outcome.reason
  const failures = await change
    .withEngine(call, async (engine) => {
      if ((await engine.fingerprint(call)).containers === containers) return []
      call.waitFor(`the health checks of ${name}`)
      return await engine.awaitHealthy(call)
    })
    .catch((error: unknown) => {
      throw outcome.status === 'rejected' ? outcome.reason : error
    })
  if (failures.length === 0) {
    if (outcome.status === 'rejected') throw outcome.reason
    return outcome.value
  }
  const why = failures.join('; ')
  const entry = await rollbackEntryOf(context, change.record, snapshot, call)
  // One write ends the change and begins the rollback, so that there is always one to resume.
  const underway = { ...entry, isFailureAction: true }
  await change.fail('degraded', call, { underway, hasFailedChange: true })
  call.onProgress(`rolling back, as failure_action asks: ${why}`)
  const failed = await rollBackBy(context, change.record, underway, call)
  await describeSettled(context, await change.reload(call), call)
  throw new NotReadyError(
    `the new version of ${name} has failed, and its file, images and data were rolled back: ${why}`,
    { fix: `correct it. To look at it: mycelium clone ${name} NEW --from ${failed.name}` },
  )
}

/** Waits for the services to settle, ends the change by their health, and describes them. */
export async function verifyServices(change: Change, call: Call): Promise<ProjectView> {
  const { context, name, entry } = change
  const record = await change.reload(call)
  call.waitFor(`the certificates of ${name}`)
  if (entry.kind === 'deploy' && siteOf(record)) await context.sites.untilChecked(name, call.signal)
  const asEnded = { ...record, underway: undefined, hasFailedChange: undefined }
  const project = await describeSettled(context, asEnded, call)
  // Other troubles, such as a share or a gateway that is away, are not the fault of the change.
  if (!project.services.some(({ condition }) => isTroubled(condition) && condition !== 'waiting')) {
    await change.complete('verifying', call)
    return project
  }
  // Going back helps only if this change, or an earlier one that failed, has replaced something.
  const hasFailedChange = entry.hasReplaced ?? record.hasFailedChange
  const ending = failureEvent(name, entry, 'degraded')
  await change.end(change.isResumed ? asResumed(ending) : ending, call, { hasFailedChange })
  return { ...project, notes: [...project.notes, ...(hasFailedChange ? [wayBack(name)] : [])] }
}
