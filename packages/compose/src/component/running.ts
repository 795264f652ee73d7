import {
  type ActorOptions,
  callerOf,
  type HandlerOptions,
  type Handlers,
  NotReadyError,
  type Providing,
} from '@mycelium/component'
import { SHARE_LIMITS } from '../core/fair-share.ts'
import { withProjectLock } from './project-lock.ts'
import { checkFullNode } from './project-ca.ts'
import { type Call, callOf, SHARED_STATE } from './call.ts'
import type { Commands } from './commands.ts'
import type { Context, ProjectsDeps } from './context.ts'
import {
  copy,
  deployedFile,
  deployLog,
  files,
  passwords,
  removeFiles,
  removeVolume,
  volumes,
} from './handlers/data.ts'
import { deploy } from './deploy/deploy.ts'
import { remove } from './deploy/remove.ts'
import { update } from './deploy/update.ts'
import { summarize } from './status/describe.ts'
import { engine } from './handlers/engine.ts'
import { followFindings } from './status/following.ts'
import { Follower } from './git/follower.ts'
import { failover } from './handlers/failover.ts'
import { exec, logs } from './handlers/inspect.ts'
import { restart, start, stop } from './handlers/lifecycle.ts'
import { list } from './handlers/list.ts'
import { plan } from './plan/plan.ts'
import { certificateAccess, type CertificatesOfProjects } from './https/certificate-access.ts'
import { findSetting } from './https/sites.ts'
import { SiteStore } from './site-store.ts'
import { Prober } from './status/prober.ts'
import { PROJECT_KEY } from './secret.ts'
import { serialPlacer } from './serial/plan.ts'
import { SerialRelays } from './serial/relays.ts'
import type { ProjectsConfig } from './settings.ts'
import { SharedSlots } from './shared-slots.ts'
import { createProjectDisks, type ProjectsOfNode } from './handlers/project-disks.ts'
import { ProjectStore } from './store.ts'
import { surveyProjects } from './status/survey.ts'
import { probeFindings } from './status/troubles.ts'
import { Reconciler } from './reconciler.ts'
import { updateFindings } from './updates/describe.ts'
import { checkUpdates, schedule, scheduleAll } from './updates/handlers.ts'
import { UpdateReconciler } from './updates/reconciler.ts'
import { UpdateStore } from './update-store.ts'

type Work<Given, Answer> = (context: Context, input: Given, call: Call) => Promise<Answer>

const loadText = () => import('./text/handlers.ts')
const loadGit = () => import('./git/handlers.ts')

type Service = ProjectsOfNode & CertificatesOfProjects

/** Creates the running component, with its command handlers and its reconciler. */
export function createProjects(
  deps: ProjectsDeps,
  { updateChecks, followSeconds, probeSeconds, serialDevices }: ProjectsConfig,
): Providing<Commands, Service> {
  const context = contextOf(deps)
  const follower = new Follower(context, followSeconds * 1_000)
  const reconciler = new Reconciler(context, follower, new Prober(context, probeSeconds * 1_000))
  const stopped = new AbortController()
  const updater = new UpdateReconciler(context, updateChecks, stopped.signal)
  const relays = new SerialRelays(context, serialDevices, stopped.signal)
  const ends = new AsyncDisposableStack()
  let summary = ''
  return {
    start: () => {
      for (const store of [context.records, context.updates])
        ends.use(store.follow(() => updater.loop.wake()))
      ends.use(context.records.follow(() => relays.loop.wake()))
      for (const running of [reconciler.run(stopped.signal), updater.run(), relays.run()])
        ends.defer(() => running)
    },
    handlers: handlersOf(context, stopped.signal),
    provides: {
      projectDisks: createProjectDisks(context, stopped.signal),
      withCertificates: certificateAccess(context),
    },
    survey: (options) => surveyProjects(context, options),
    findings: ({ isPoll }) => [
      ...relays.findings,
      ...(isPoll ? [] : context.records.all).flatMap((one) => [
        ...updateFindings(context, one, context.updates.cached),
        ...followFindings(context, one),
        ...probeFindings(context, one),
      ]),
    ],
    offers: () => [...reconciler.offers, ...relays.offers],
    placer: serialPlacer(context),
    // Its devices must be on offer before the network has a project.
    isBusy: () => serialDevices.length > 0,
    refresh: async () => void (summary = await summarize(context, stopped.signal)),
    status: () => ({ fields: summary === '' ? {} : { projects: summary } }),
    fullNodeWork: () => keysOnlyHere(context),
    irreplaceable: async () => keysOnlyHere(context),
    [Symbol.asyncDispose]: async () => {
      stopped.abort(new NotReadyError('the node is stopping'))
      await ends.disposeAsync()
    },
  }
}

function handlersOf(context: Context, stopped: AbortSignal): Handlers<Commands> {
  const streamed =
    <Given, Answer>(work: Work<Given, Answer>) =>
    async (
      input: Given,
      { conversation, signal, actor }: Required<HandlerOptions> & ActorOptions,
    ): Promise<Answer> => {
      checkFullNode(context)
      using call = callOf(conversation, AbortSignal.any([signal, stopped]), context.clock)
      call.waitFor(SHARED_STATE)
      return await context.askState(() => work(context, input, { ...call, actor }))
    }
  const changing = <Given extends { readonly name: string }, Answer>(work: Work<Given, Answer>) =>
    streamed<Given, Answer>((_, input, call) =>
      withProjectLock(context, input.name, call, (own) => work(context, input, own), 'interrupt'),
    )
  return {
    'project.list': (input, { signal = stopped, actor }) =>
      context.askState(() => list(context, input, { signal, actor })),
    'project.https': ({ name }, options) =>
      context.askState(() => findSetting(context, name, options)),
    'project.plan': streamed(plan),
    'project.logs': streamed(logs),
    'project.exec': streamed(exec),
    'project.engine': streamed(engine),
    'project.copy': streamed(copy),
    'project.files': streamed(files),
    'project.remove-files': streamed(removeFiles),
    'project.volumes': streamed(volumes),
    'project.remove-volume': streamed(removeVolume),
    'project.passwords': streamed(passwords),
    'project.file': streamed(deployedFile),
    'project.deploy-log': streamed(deployLog),
    'project.deploy': streamed(deploy),
    'project.plan-text': streamed(async (...given) => (await loadText()).planText(...given)),
    'project.deploy-text': streamed(async (...given) => (await loadText()).deployText(...given)),
    'project.plan-git': streamed(async (...given) => (await loadGit()).planGit(...given)),
    'project.deploy-git': streamed(async (...given) => (await loadGit()).deployGit(...given)),
    'project.restart': changing(restart),
    'project.stop': changing(stop),
    'project.start': changing(start),
    'project.update': changing(update),
    'project.check-updates': streamed(checkUpdates),
    'project.schedule': streamed(schedule),
    'project.schedule-all': streamed(scheduleAll),
    'project.failover': changing(failover),
    'project.remove': changing(remove),
  }
}

export function contextOf(deps: ProjectsDeps): Context {
  return {
    ...deps,
    records: new ProjectStore(deps),
    sites: new SiteStore(deps),
    updates: new UpdateStore(deps),
    call: callerOf(deps),
    failedDeploys: new Map(),
    readers: new SharedSlots(SHARE_LIMITS.readers, 'reads as many Compose files'),
    checkouts: new SharedSlots(SHARE_LIMITS.checkouts, 'deploys from as many repositories'),
  }
}

function keysOnlyHere(context: Context): string[] {
  return context.records.all
    .filter(
      (one) =>
        PROJECT_KEY.dueHoldersOf(context, one)
          .filter((node) => node in one.keys)
          .join() === context.membership.node,
    )
    .map(({ name }) => `the key of the project ${name}`)
}
