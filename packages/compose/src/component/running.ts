import {
  type ActorOptions,
  callerOf,
  type HandlerOptions,
  NotReadyError,
  type Providing,
} from '@mycelium/component'
import { AsyncDisposableStack } from '@mycelium/interface/disposal'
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
import { deployResuming } from './handlers/resume-deploy.ts'
import { summarize } from './describe.ts'
import { engine } from './handlers/engine.ts'
import { failover } from './handlers/failover.ts'
import { exec, logs } from './handlers/inspect.ts'
import { remove, restart, start, stop, update } from './handlers/lifecycle.ts'
import { list } from './handlers/list.ts'
import { plan } from './handlers/plan.ts'
import { certificateAccess, type CertificatesOfProjects } from './https/certificate-access.ts'
import { findSetting } from './https/sites.ts'
import { SiteStore } from './https/store.ts'
import { PROJECT_KEY } from './secret.ts'
import { createProjectDisks, type ProjectsOfNode } from './snapshots/project-disks.ts'
import { ProjectStore } from './store.ts'
import { surveyProjects } from './survey.ts'
import { Reconciler } from './reconciler.ts'

type Work<Given, Answer> = (context: Context, input: Given, call: Call) => Promise<Answer>

const loadText = () => import('./handlers/text.ts')

type Service = ProjectsOfNode & CertificatesOfProjects

/** Creates the running component, with its command handlers and its reconciler. */
export function createProjects(deps: ProjectsDeps): Providing<Commands, Service> {
  const context = contextOf(deps)
  const reconciler = new Reconciler(context)
  const stopped = new AbortController()
  const ends = new AsyncDisposableStack()
  let summary = ''
  const streamed =
    <Given, Answer>(work: Work<Given, Answer>) =>
    async (
      input: Given,
      { conversation, signal, actor }: Required<HandlerOptions> & ActorOptions,
    ): Promise<Answer> => {
      checkFullNode(context)
      using call = callOf(conversation, AbortSignal.any([signal, stopped.signal]), deps.clock)
      call.waitFor(SHARED_STATE)
      return await deps.askState(() => work(context, input, { ...call, actor }))
    }
  const changing = <Given extends { readonly name: string }, Answer>(work: Work<Given, Answer>) =>
    streamed<Given, Answer>((_, input, call) =>
      withProjectLock(context, input.name, call, (own) => work(context, input, own), 'interrupt'),
    )
  return {
    start: () => {
      ends.use(context.records.follow())
      const reconciling = reconciler.run(stopped.signal)
      ends.defer(() => reconciling)
    },
    handlers: {
      'project.list': (input, { signal = stopped.signal, actor }) =>
        deps.askState(() => list(context, input, { signal, actor })),
      'project.https': ({ name }, options) =>
        deps.askState(() => findSetting(context, name, options)),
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
      'project.deploy': streamed(deployResuming),
      'project.plan-text': streamed(async (...given) => (await loadText()).planText(...given)),
      'project.deploy-text': streamed(async (...given) => (await loadText()).deployText(...given)),
      'project.restart': changing(restart),
      'project.stop': changing(stop),
      'project.start': changing(start),
      'project.update': changing(update),
      'project.failover': changing(failover),
      'project.remove': changing(remove),
    },
    provides: {
      projectDisks: createProjectDisks(context, stopped.signal),
      withCertificates: certificateAccess(context),
    },
    survey: (options) => surveyProjects(context, options),
    offers: () => reconciler.offers,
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

function contextOf(deps: ProjectsDeps): Context {
  return {
    ...deps,
    records: new ProjectStore(deps),
    sites: new SiteStore(deps),
    call: callerOf(deps),
    failedDeploys: new Map(),
    readers: new Set(),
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
