/**
 * Deploys a project, in the states of `states.ts`. Each step checks what is there already, so a new
 * deploy completes a failed one.
 */
import { randomUUID } from 'node:crypto'
import { NotReadyError } from '@mycelium/component'
import { joinClauses, messageOf } from '@mycelium/interface/errors'
import { pause } from '@mycelium/interface/system'
import { wantedImages } from '../../core/apply/guest-model.ts'
import type { OpenContent, ProjectSource } from '../../core/model/project-source.ts'
import { Progress } from '../../core/progress.ts'
import { optionalPortsOf } from '../../core/status/client-view.ts'
import { candidatesOf } from '../../core/status/web-links.ts'
import type { ProjectEngine } from '../../engine/project-engine.ts'
import { type Call, contentsOf, notingProgress, SHARED_STATE } from '../call.ts'
import type { Input, Result } from '../commands.ts'
import type { Context } from '../context.ts'
import { isUnreachable } from '../guest/engine-access.ts'
import { closeSite, prepareProxy } from '../https/sites.ts'
import { computePlan, LOCAL_HOST, type Plan, sourceOf } from '../plan/plan.ts'
import { shapeOf } from '../plan/similar-projects.ts'
import { ProjectNetworks } from '../private-networks/membership.ts'
import { isOutage, withProjectLock } from '../project-lock.ts'
import type { Following, GitOrigin } from '../schemas/git.ts'
import type { ProjectRecord } from '../store.ts'
import { applyOrder, type Order, readOrder, sealOf, verifyServices } from './apply.ts'
import { awaitPorts } from './await-ports.ts'
import { Change } from './change.ts'
import { type Deployment, publishPorts, readDeployment } from './deployment.ts'
import { handlingErrors } from './failure.ts'
import { setFollowing } from './following.ts'
import { keepingLog } from './log.ts'
import { moveBridge, prepareGuest } from './prepare-guest.ts'
import { finishPublishing } from './resume.ts'
import { saveUndoPoint } from './undo-point.ts'

/** The most consecutive attempts that get no further than an earlier one. */
const ATTEMPTS_MAX = 8
const RETRY_MS = 2_000

type Request = Input<'project.deploy'>
type Deployed = Result<'project.deploy'>

/** The source of a project: its files, and the text or repository that they come from. */
interface Origin {
  /** Streams the contents of its files. */
  readonly open: OpenContent
  /** True if the node has read the project from its text. */
  readonly isText?: boolean
  readonly git?: GitOrigin
  /** The repository to follow from now on. Without it, a person's deploy ends the following. */
  readonly following?: Following | undefined
}

/** Handles the command. The wait for the ports holds no lock, so it blocks no other command. */
export async function deploy(
  context: Context,
  input: Request,
  call: Call,
  origin: Origin = { open: contentsOf(call) },
): Promise<Deployed> {
  const id = randomUUID()
  const done = await lockedWithRetries(context, input.name, call, (own) =>
    deployOnce(context, input, own, { id, ...origin }),
  )
  return { ...done, project: await awaitPorts(context, done.project, input.source.ports, call) }
}

/** Makes one attempt, under the project's lock. All attempts of a command have the same `id`. */
export async function deployOnce(
  context: Context,
  input: Request,
  given: Call,
  { open, git, following, ...entry }: Origin & { readonly id: string },
): Promise<Deployed> {
  await finishPublishing(context, input.name, given)
  const { record, plan } = await computePlan(context, input, given)
  if (plan.lacks.length > 0) throw new NotReadyError(joinClauses(...plan.lacks))
  await prepareProxy(record, input.source.https, given)
  // The undo point must describe the project as it is now, before this deploy writes to the record.
  const before = await context.records.create(record, given)
  if (!given.isGuarded) await setFollowing(context, before, following, given)
  const wanted = { ...entry, kind: 'deploy', commit: git?.commit } as const
  const change = await Change.begin(context, input.name, wanted, given)

  const runStates = async (call: Call): Promise<Deployed> => {
    // Preparing. It ends with an order on the guest's disk, from which any full node can go on.
    const former = plan.vm && (await formerOf(context, before, call))
    await change.write((now) => resourcesOf(input, plan, now), call)
    await closeSite(context, { record: change.record, lan: plan.lan }, input.source.https, call)
    await prepareGuest(change, plan, input.wishes, call)
    if (await wouldChange(change, plan, call)) await saveUndoPoint(context, before, 'deploy', call)
    const joined = await new ProjectNetworks(context, change.record).join(input, call)
    const source = await sourceWithAddress(change, joined.input, plan, call)
    const bridge = await moveBridge(change, source, call)
    const publication = publicationOf(input, plan, { git, networks: joined.attachments })
    // A further attempt keeps what is sealed, so that the order and the journal always agree.
    const sealed = (await readOrder(change, call)) ?? { ...publication, id: change.entry.id }
    const order = { ...sealed, source }
    await change.withEngine(call, (engine) => engine.saveDocument('order', order, call))
    call.waitFor(SHARED_STATE)
    const noted = { seal: sealOf(order), former }
    await change.complete('preparing', call, { stage: 'deploying' }, noted)

    // Applying and verifying. A node that resumes the deploy calls the same two functions.
    const { changes, conflicts } = await applyOrder(change, order, open, call)
    const project = await verifyServices(change, call)
    return {
      project: { ...project, notes: [...conflicts, ...bridge.conflicts, ...project.notes] },
      changes: [...plan.changes, ...bridge.changes, ...changes],
    }
  }
  return await keepingLog(change, given, (call) => handlingErrors(change, call, runStates))
}

/** Returns the project's last complete deployment, unless a failed deploy has replaced that. */
async function formerOf(context: Context, record: ProjectRecord, call: Call): Promise<unknown> {
  const { stage, underway } = record
  return stage === 'deployed' ? await readDeployment(context, record, call) : underway?.former
}

/** Returns the fields that record which shares, serial devices and web ports the project uses. */
function resourcesOf(input: Request, { serial }: Plan, now: ProjectRecord): Partial<ProjectRecord> {
  const source = sourceOf(input, '')
  return {
    ...sharesOf(input, now.shares),
    serialDevices: serial.devices,
    // A port may pass all that it gets on to a serial device.
    httpCandidates: serial.devices?.length ? [] : candidatesOf(source, now.httpCandidates),
  }
}

/** Returns false if the project is new, or if its ports and its engine would stay as they are. */
async function wouldChange(change: Change, plan: Plan, call: Call): Promise<boolean> {
  if (plan.vm === undefined || change.record.stage === 'new') return false
  if (!plan.isPublished) return true
  const source = sourceOf(plan.networks.input, plan.host ?? '', plan.lan)
  const ask = async (engine: ProjectEngine): Promise<boolean> =>
    (await engine.preview(source, call)).changes.length > 0 ||
    // A preview does not pull.
    (wantedImages(source).some(({ policy }) => policy === 'always') &&
      (await engine.wouldUpdate({ ...call, policy: 'always' })))
  return await change.withEngine(call, (engine) =>
    ask(engine).catch((error: unknown) => {
      if (isUnreachable(error)) throw error
      // The deploy itself reports what is wrong.
      return true
    }),
  )
}

/**
 * Returns what the engine is to apply. If the services need an address or a route first, this
 * publishes the ports now. Otherwise that happens after the services have changed.
 */
async function sourceWithAddress(
  { context, record }: Change,
  input: Request,
  { host, ports, settings, shares }: Plan,
  call: Call,
): Promise<ProjectSource> {
  const { mounts, servers, spareServers, lacksRoute } = shares
  if (host === undefined || lacksRoute) {
    const early = { ports, isShared: settings.isShared, outgoing: [...servers, ...spareServers] }
    call.waitFor(`the gateways to publish the ports of ${record.name}`)
    const published = await publishPorts(context, record, early, call)
    host ??= published ?? LOCAL_HOST
  }
  return { ...sourceOf(input, host, await context.call('house.list', {}, call)), mounts }
}

/** Returns what the deploy sets outside the project's disk once the services have changed. */
function publicationOf(
  input: Request,
  plan: Plan,
  { git, networks }: Pick<Deployment, 'git' | 'networks'>,
): Pick<Order, 'deployment' | 'isPublished'> {
  const { host, ports, lacksAddress, settings, shares } = plan
  const deployment: Deployment = {
    ...{ stage: 'deployed', ports, outgoing: shares.servers, networks, lacksAddress },
    isShared: settings.isShared,
    shape: shapeOf(input.source),
    https: input.source.https && { ...input.source.https, project: input.name },
    ...sharesOf(input),
    git,
    optionalPorts: optionalPortsOf(input.source.model),
  }
  const isPublished = (host === undefined || plan.isPublished) && shares.spareServers.length === 0
  return { deployment, isPublished }
}

/**
 * Returns the fields of the record that name the project's shares.
 * @param stillUsed - the shares of services that have not been replaced yet
 */
function sharesOf(
  { source: { shares = [], sharePaths } }: Request,
  stillUsed: readonly string[] = [],
): Pick<ProjectRecord, 'shares' | 'sharePaths'> {
  const names = [...new Set([...stillUsed, ...shares.map(({ name }) => name)])]
  return { shares: names.length > 0 ? names : undefined, sharePaths }
}

/**
 * Runs an attempt under the project's lock, and again after an outage of the shared state. On an
 * overloaded machine, leases expire and elections fail without any fault, and a first deploy is
 * what overloads it. An outage before the first attempt has the lock fails at once.
 */
async function lockedWithRetries(
  context: Context,
  name: string,
  call: Call,
  attempt: (call: Call) => Promise<Deployed>,
): Promise<Deployed> {
  const progress = new Progress()
  const watched = notingProgress(call, progress)
  let hasBegun = false
  const begin = (own: Call): Promise<Deployed> => {
    hasBegun = true
    context.failedDeploys.delete(name)
    return attempt(own)
  }
  for (let attempts = 1; ; attempts++) {
    const before = progress.count
    try {
      return await withProjectLock(context, name, watched, begin, 'interrupt')
    } catch (error) {
      call.signal.throwIfAborted()
      if (progress.count > before) attempts = 1
      if (!hasBegun) throw error
      if (attempts === ATTEMPTS_MAX || !isOutage(error)) {
        context.failedDeploys.set(name, messageOf(error).replace(/\n.*/s, ''))
        throw error
      }
    }
    call.onProgress(`the shared state did not answer in time; continuing with ${name}`)
    await pause(RETRY_MS, call.signal, context.clock)
  }
}
