/**
 * Deploys a project. Each step checks the current state, so a new deploy completes an interrupted
 * one.
 */
import { NotReadyError } from '@mycelium/component'
import { rollsBackOnFailure } from '../../core/failure-action.ts'
import { wantedImages } from '../../core/guest-model.ts'
import type { OpenContent, ProjectSource } from '../../core/project-source.ts'
import type { ProjectEngine } from '../../engine/project-engine.ts'
import { type Call, SHARED_STATE } from '../call.ts'
import type { Input, Result } from '../commands.ts'
import type { Context } from '../context.ts'
import { describeSettled } from '../describe.ts'
import { isUnreachable, withEngineRetries } from '../engine-access.ts'
import { explainingFailure } from '../guest.ts'
import { closeSite, prepareProxy, publishSite } from '../https/sites.ts'
import { LOCAL_HOST, sourceOf, type Survey, survey } from './plan.ts'
import { ProjectNetworks } from '../private-networks/membership.ts'
import { shapeOf } from '../similar-projects.ts'
import { moveBridge } from './move-bridge.ts'
import type { SharesSurvey } from './plan-shares.ts'
import { prepareGuest } from './prepare-guest.ts'
import { beginChange, endOfChange, undoingFailure } from '../snapshots/change.ts'
import type { ProjectRecord } from '../store.ts'

/** What the phases of one deploy share. */
interface Run {
  readonly context: Context
  readonly input: Input<'project.deploy'>
  readonly call: Call
  readonly found: Survey
  /** The project's record, as the last phase has left it. */
  record: ProjectRecord
}

type Site = ProjectRecord['https']

export async function deploy(
  context: Context,
  input: Input<'project.deploy'>,
  call: Call,
  open: OpenContent,
): Promise<Result<'project.deploy'>> {
  const found = await survey(context, input, call)
  if (found.lacks.length > 0) throw new NotReadyError(found.lacks.join('; '))
  await prepareProxy(found.record, input.source.https, call)
  const record = await context.records.create(found.record, call)
  const run: Run = { context, input, call, found, record }
  await prepare(run)
  const joined = await new ProjectNetworks(context, run.record).join(input, call)
  const source = await sourceWithAddress(run, joined.input)
  const bridge = await moveBridge(context, run.record, source, call)
  const { changes, conflicts } = await applyServices(run, source, open)
  const https = await publishServices(run)
  await joined.finish()
  await markDeployed(run, https)
  call.waitFor(`the certificates of ${record.name}`)
  if (https) await context.sites.untilChecked(record.name, call.signal)
  const project = await describeSettled(context, run.record, call)
  return {
    project: { ...project, notes: [...conflicts, ...bridge.conflicts, ...project.notes] },
    changes: [...found.changes, ...bridge.changes, ...changes],
  }
}

/** Records the shares, closes an outdated site, readies the guest, and begins the change. */
async function prepare(run: Run): Promise<void> {
  const { context, input, call, found } = run
  const record = await context.records.change(
    run.record,
    (now) => sharesOf(input, now.shares),
    call,
  )
  run.record = record
  await closeSite(context, { ...found, record }, input.source.https, call)
  await prepareGuest(context, { ...found, record }, input.wishes, call)
  if (await wouldChange(context, found.networks.input, found, call))
    await beginChange(context, found.record, 'deploy', call)
}

/**
 * Returns what the engine is to apply. Ports are published after the services change, unless these
 * need an address or a route first.
 */
async function sourceWithAddress(
  { context, call, found, record }: Run,
  input: Input<'project.deploy'>,
): Promise<ProjectSource> {
  const { mounts, servers, spareServers, lacksRoute } = found.shares
  const early = { ...found, outgoing: [...servers, ...spareServers] }
  if (found.host !== undefined && lacksRoute) await publish(context, record, early, call)
  const host = found.host ?? (await publish(context, record, early, call))
  return { ...sourceOf(input, host, await context.call('house.list', {}, call)), mounts }
}

/** Has the engine apply the source, and undoes a failure if the project asks for that. */
async function applyServices(
  run: Run,
  source: ProjectSource,
  open: OpenContent,
): ReturnType<ProjectEngine['apply']> {
  const { context, call } = run
  const { signal } = call
  const apply = () =>
    withEngineRetries(context, run.record, call, async (engine, { onProgress }) => {
      run.record = await context.records.change(run.record, () => ({ stage: 'deploying' }), call)
      call.waitFor(`the engine of ${run.record.name} to apply the project`)
      return await engine.apply(source, { open, onProgress, signal })
    }).catch(explainingFailure(context, run.record, call))
  return rollsBackOnFailure(source.model)
    ? await undoingFailure(context, run.record, call, apply)
    : await apply()
}

/** Publishes the ports that are not published yet, and the HTTPS site, which it returns. */
async function publishServices({ context, input, call, found, record }: Run): Promise<Site> {
  const { servers, spareServers } = found.shares
  if ((found.host !== undefined && !found.isPublished) || spareServers.length > 0)
    await publish(context, record, { ...found, outgoing: servers }, call)
  const https = input.source.https && { ...input.source.https, project: record.name }
  await publishSite(context, record.name, https, call)
  return https
}

/** Ends the change, and records what has been deployed. */
async function markDeployed(run: Run, https: Site): Promise<void> {
  const { context, input, call, found, record } = run
  const ended = await endOfChange(context, record, call)
  call.waitFor(SHARED_STATE)
  const { lacksAddress } = found
  const shape = shapeOf(input.source)
  const deployed = { stage: 'deployed', lacksAddress, shape, https, ...sharesOf(input) } as const
  // A site on the shared address may have published no port.
  const shared = https && { isShared: found.settings.isShared }
  run.record = await context.records.change(
    record,
    () => ({ ...ended, ...deployed, ...shared }),
    call,
  )
}

/** Returns false if the project is new, or if its ports and its engine would stay as they are. */
async function wouldChange(
  context: Context,
  input: Input<'project.deploy'>,
  { record, vm, host = '', lan, isPublished }: Survey,
  call: Call,
): Promise<boolean> {
  if (vm === undefined || record.stage === 'new') return false
  if (!isPublished) return true
  const source = sourceOf(input, host, lan)
  const ask = async (engine: ProjectEngine): Promise<boolean> =>
    (await engine.preview(source, call)).changes.length > 0 ||
    // A preview does not pull.
    (wantedImages(source).some(({ policy }) => policy === 'always') &&
      (await engine.wouldUpdate({ ...call, policy: 'always' })))
  return await withEngineRetries(context, record, call, (engine) =>
    ask(engine).catch((error: unknown) => {
      if (isUnreachable(error)) throw error
      // The deploy itself reports what is wrong.
      return true
    }),
  )
}

/**
 * Returns the fields of the record that name the project's shares.
 * @param stillUsed - the shares of services that have not been replaced yet
 */
function sharesOf(
  { source: { shares = [], sharePaths } }: Input<'project.deploy'>,
  stillUsed: readonly string[] = [],
): Pick<ProjectRecord, 'shares' | 'sharePaths'> {
  const names = [...new Set([...stillUsed, ...shares.map(({ name }) => name)])]
  return { shares: names.length > 0 ? names : undefined, sharePaths }
}

/** Publishes the project's ports, and returns the host name or address that clients use. */
async function publish(
  context: Context,
  record: ProjectRecord,
  { ports, outgoing, settings: { isShared } }: Survey & { outgoing: SharesSurvey['servers'] },
  call: Call,
): Promise<string> {
  const { name: vm } = record
  call.waitFor(`the gateways to publish the ports of ${vm}`)
  const published =
    ports.length + outgoing.length > 0
      ? await context.call('house.publish', { vm, ports, isShared, outgoing }, call)
      : undefined
  if (published === undefined) await context.call('house.unpublish', { vm }, call)
  await context.records.change(record, () => ({ isShared }), call)
  return published?.host ?? LOCAL_HOST
}
