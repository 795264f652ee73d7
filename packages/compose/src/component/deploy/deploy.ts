/**
 * Deploys a project. It prepares the guest, and stores an order on its disk, which any full node
 * can then carry out. Each step checks the current state, so a new deploy completes a failed one.
 */
import { NotReadyError } from '@mycelium/component'
import { joinClauses } from '@mycelium/interface/errors'
import { optionalPortsOf } from '../../core/status/client-view.ts'
import { wantedImages } from '../../core/apply/guest-model.ts'
import type { OpenContent, ProjectSource } from '../../core/model/project-source.ts'
import { candidatesOf } from '../../core/status/web-links.ts'
import type { ProjectEngine } from '../../engine/project-engine.ts'
import { type Call, SHARED_STATE } from '../call.ts'
import { applyOrder, attempting, judge, type Order, sealOf } from './apply.ts'
import { keepingLog } from './log.ts'
import { finishPublishing } from './resume.ts'
import { advance, begin, type Change } from './change.ts'
import type { Input, Result } from '../commands.ts'
import type { Context } from '../context.ts'
import { isUnreachable, withEngineRetries } from '../guest/engine-access.ts'
import { setFollowing } from './following.ts'
import type { Following, GitOrigin } from '../schemas/git.ts'
import { closeSite, prepareProxy } from '../https/sites.ts'
import { LOCAL_HOST, sourceOf, type Survey, survey } from '../plan/plan.ts'
import { ProjectNetworks } from '../private-networks/membership.ts'
import { shapeOf } from '../plan/similar-projects.ts'
import { moveBridge } from './move-bridge.ts'
import { prepareGuest } from './prepare-guest.ts'
import { beginChange } from './undo-point.ts'
import { type Deployment, publishPorts } from './deployment.ts'
import type { ProjectRecord } from '../store.ts'

/** What the phases of one deploy share. */
interface Run {
  readonly context: Context
  readonly input: Input<'project.deploy'>
  readonly call: Call
  readonly found: Survey
  readonly git: GitOrigin | undefined
  /** The project's record, as the last phase has left it. */
  record: ProjectRecord
}

/** What all attempts of one command share. */
export interface Deploying {
  /** The id of its change. */
  readonly id: string
  readonly open: OpenContent
  /** True if the node has read the project from its text. */
  readonly isText?: boolean
  readonly git?: GitOrigin
  /** The repository to follow from now on. Without it, a person's deploy ends the following. */
  readonly following?: Following | undefined
}

export async function deploy(
  context: Context,
  input: Input<'project.deploy'>,
  call: Call,
  { open, git, following, ...wanted }: Deploying,
): Promise<Result<'project.deploy'>> {
  await finishPublishing(context, input.name, call)
  const found = await survey(context, input, call)
  if (found.lacks.length > 0) throw new NotReadyError(joinClauses(...found.lacks))
  await prepareProxy(found.record, input.source.https, call)
  const stored = await context.records.create(found.record, call)
  const record = call.isGuarded ? stored : await setFollowing(context, stored, following, call)
  const underway = { ...wanted, kind: 'deploy', commit: git?.commit } as const
  const change = await begin(context, record, underway, call)
  return await keepingLog(change, call, (own) =>
    attempting(change, own, () =>
      carryOut({ context, input, call: own, found, record, git }, change, open),
    ),
  )
}

async function carryOut(
  run: Run,
  change: Change,
  open: OpenContent,
): Promise<Result<'project.deploy'>> {
  const { context, input, call, found } = run
  await prepare(run)
  const joined = await new ProjectNetworks(context, run.record).join(input, call)
  const source = await sourceWithAddress(run, joined.input)
  const bridge = await moveBridge(context, run.record, source, call)
  const order = { ...publicationOf(run, joined.attachments), id: change.underway.id, source }
  await withEngineRetries(context, run.record, call, (engine) =>
    engine.saveDocument('order', order, call),
  )
  call.waitFor(SHARED_STATE)
  const ordered = { step: 'ordered', seal: sealOf(order) } as const
  const record = await advance(change, ordered, call, { stage: 'deploying' })
  const { changes, conflicts } = await applyOrder({ ...change, record }, { ...order, open }, call)
  const project = await judge(change, call)
  return {
    project: { ...project, notes: [...conflicts, ...bridge.conflicts, ...project.notes] },
    changes: [...found.changes, ...bridge.changes, ...changes],
  }
}

/** Records what the project uses, closes an old site, readies the guest, and begins the change. */
async function prepare(run: Run): Promise<void> {
  const { context, input, call, found } = run
  const source = sourceOf(input, '')
  const record = await context.records.change(
    run.record,
    (now) => ({
      ...sharesOf(input, now.shares),
      serialDevices: found.serial.devices,
      // A port may pass all that it gets on to a serial device.
      httpCandidates: found.serial.devices?.length ? [] : candidatesOf(source, now.httpCandidates),
    }),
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
  let { host } = found
  if (host === undefined || lacksRoute) {
    const { ports, settings } = found
    const early = { ports, isShared: settings.isShared, outgoing: [...servers, ...spareServers] }
    call.waitFor(`the gateways to publish the ports of ${record.name}`)
    const published = await publishPorts(context, record, early, call)
    host ??= published ?? LOCAL_HOST
  }
  return { ...sourceOf(input, host, await context.call('house.list', {}, call)), mounts }
}

/** Returns what the deploy sets outside the project's disk once the services have changed. */
function publicationOf(
  { input, found, git }: Run,
  networks: Deployment['networks'],
): Pick<Order, 'deployment' | 'isPublished'> {
  const { host, ports, lacksAddress, settings, shares } = found
  const deployment: Deployment = {
    ...{ stage: 'deployed', ports, outgoing: shares.servers, networks, lacksAddress },
    isShared: settings.isShared,
    shape: shapeOf(input.source),
    https: input.source.https && { ...input.source.https, project: input.name },
    ...sharesOf(input),
    git,
    optionalPorts: optionalPortsOf(input.source.model),
  }
  const isPublished = (host === undefined || found.isPublished) && shares.spareServers.length === 0
  return { deployment, isPublished }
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
