/** The part of a deploy or an update that any full node can run, as often as it takes. */
import { rollsBackOnFailure } from '../../core/status/failure-action.ts'
import { isTroubled } from '../../core/status/project-health.ts'
import type { OpenContent, ProjectSource } from '../../core/model/project-source.ts'
import type { ProjectChanges } from '../../engine/apply/apply.ts'
import { digest } from '../../engine/api/digest.ts'
import type { ProjectFingerprint } from '../../engine/apply/fingerprint.ts'
import { type Call, SHARED_STATE } from '../call.ts'
import type { ProjectView } from '../commands.ts'
import { describeSettled, wayBack } from '../status/describe.ts'
import { withEngineRetries } from '../guest/engine-access.ts'
import { explainingFailure, findGuest } from '../guest/vm.ts'
import { publishSite, siteOf } from '../https/sites.ts'
import { ProjectNetworks } from '../private-networks/membership.ts'
import { endOfChange, fingerprintOf, undoingFailure } from './undo-point.ts'
import { type Deployment, fieldsOf, parseDeployment, publishPorts, returnTo } from './deployment.ts'
import type { ProjectRecord } from '../store.ts'
import { asResumed, type Mishap, mishapOf } from './events.ts'
import { advance, type Change, end, isInterruption, succeed } from './change.ts'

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

/** The record has this digest, since a project's admin must not publish by editing an order. */
export const sealOf = ({ id, deployment, isPublished }: Order): string =>
  digest([id, deployment, isPublished])

/** Replaces the services, and then publishes their ports and names. */
export async function applyOrder(
  change: Change,
  { source, deployment, isPublished, open }: Order & { readonly open: OpenContent },
  call: Call,
): Promise<ProjectChanges> {
  const { context, record } = change
  const { name } = record
  const apply = () =>
    withEngineRetries(context, record, call, (engine, { onProgress }) => {
      call.waitFor(`the engine of ${name} to apply the project`)
      const { replacesFailure } = record.pending ?? {}
      return engine.apply(source, { open, onProgress, replacesFailure, signal: call.signal })
    }).catch(explainingFailure(context, record, call))
  const done = await (rollsBackOnFailure(source.model)
    ? undoingFailure(change, call, apply)
    : apply())
  if (!isPublished) {
    call.waitFor(`the gateways to publish the ports of ${name}`)
    await publishPorts(context, record, deployment, call)
  }
  await publishSite(context, name, deployment.https, call)
  await new ProjectNetworks(context, record).returnTo(deployment.networks, call)
  const ended = await endOfChange(context, record, call)
  call.waitFor(SHARED_STATE)
  await markApplied(change, { ...ended, ...fieldsOf(deployment) }, call)
  return done
}

/** Replaces the services whose images have changed. */
export async function applyUpdate(change: Change, call: Call): Promise<string[]> {
  const { context, record } = change
  const { replacesFailure } = (await context.records.get(record.name, call)).pending ?? {}
  const replace = () =>
    withEngineRetries(context, record, call, (engine) => {
      call.waitFor(`the engine of ${record.name} to update the images`)
      return engine.update({ ...call, replacesFailure })
    }).catch(explainingFailure(context, record, call))
  const { changes } = await undoingFailure(change, call, replace)
  // An update does not complete a deploy that has failed.
  const ended = record.stage === 'deployed' ? await endOfChange(context, record, call) : {}
  await markApplied(change, ended, call)
  return changes
}

async function markApplied(
  change: Change,
  fields: Partial<ProjectRecord>,
  call: Call,
): Promise<void> {
  const hasReplaced = fields.previous !== undefined || undefined
  await advance(change, { step: 'applied', hasReplaced }, call, fields)
}

/** Waits for the services of an applied change, ends it by their state, and describes them. */
export async function judge(change: Change, call: Call): Promise<ProjectView> {
  const { context, underway, isResumed } = change
  const record = await context.records.get(change.record.name, call)
  const { name } = record
  call.waitFor(`the certificates of ${name}`)
  if (underway.kind === 'deploy' && siteOf(record))
    await context.sites.untilChecked(name, call.signal)
  const project = await describeSettled(
    context,
    { ...record, underway: undefined, hasFailedChange: undefined },
    call,
  )
  // Other troubles, such as a share or a gateway that is away, are not the fault of the change.
  if (!project.services.some(({ condition }) => isTroubled(condition) && condition !== 'waiting')) {
    await succeed(change, call, { hasFailedChange: undefined })
    return project
  }
  // Going back helps only if this change, or an earlier one that failed, has replaced something.
  const hasFailedChange = record.underway?.hasReplaced ?? record.hasFailedChange
  const ending = mishapOf(name, underway, 'degraded')
  await end(change, isResumed ? asResumed(ending) : ending, call, { hasFailedChange })
  return { ...project, notes: [...project.notes, ...(hasFailedChange ? [wayBack(name)] : [])] }
}

/** Returns the deployment from before the pending change, if that one was complete. */
export function lastGoodOf({ pending }: ProjectRecord): Deployment | undefined {
  const deployment = parseDeployment(pending?.deployment)
  return deployment?.stage === 'deployed' ? deployment : undefined
}

/** True if the engine has begun the pending change, or cannot say. */
export function hasTouched(
  { pending }: ProjectRecord,
  now: ProjectFingerprint | undefined,
): boolean {
  if (now === undefined || now.revertTarget !== pending?.revertTarget) return true
  // After a deploy by an earlier release, the guest keeps no versions.
  const keepsTarget = now.revertsTo === undefined || pending.replacesFailure === true
  return keepsTarget && now.containers !== pending.containers
}

/** Ends a change that has failed. If it has touched no service, the project is as it was before. */
export async function fail(change: Change, mishap: Mishap, call: Call): Promise<void> {
  const { context, underway } = change
  const record = await context.records.find(change.record.name, call)
  if (record?.underway?.id !== underway.id) return
  const { name, previous } = record
  const before = lastGoodOf(record)
  const runs = before && (await findGuest(context, record, call))?.state === 'running'
  const now = runs ? await fingerprintOf(context, record, call) : undefined
  const isTouched = before && hasTouched(record, now)
  if (isTouched) call.onProgress(wayBack(name))
  else if (before) await returnTo(context, record, { ...before, previous }, call)
  const fields = isTouched ? { hasFailedChange: true } : {}
  await end(change, mishapOf(name, underway, mishap), call, fields)
}

/** Runs the first attempt at a change. One that is only interrupted stays under way. */
export async function attempting<Result>(
  change: Change,
  call: Call,
  work: () => Promise<Result>,
): Promise<Result> {
  try {
    return await work()
  } catch (error) {
    // If this fails too, a reconciler takes the change up.
    if (!isInterruption(error, call)) await fail(change, 'failed', call).catch(() => {})
    throw error
  }
}
