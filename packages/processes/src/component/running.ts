import type { Finding, RunningComponent } from '@mycelium/component'
import type { InnerServices } from '@mycelium/endpoints/component'
import type { AbortOptions } from '@mycelium/interface'
import { QUORUM } from '../constants.ts'
import { nodesOf, type ProcessDefinition } from '../core/definition.ts'
import { rankCandidates } from '../core/placement.ts'
import { createDiskStorage } from '../disk-storage.ts'
import { createProcessHost, type ProcessHost } from '../process-host.ts'
import type { PROCESS_COMMANDS } from './commands.ts'
import type { Context } from './context.ts'
import { dutiesOf, type Placed, shortfallsOf, surveyOf, warningOf } from './describe.ts'
import { FINDINGS } from './findings.ts'
import { processHandlers } from './handlers.ts'
import { Listeners } from './listeners.ts'
import { createPolicy, isRecent, offerOf, wasOutvoted } from './members.ts'
import { type ReconcilerDeps, runReconciler } from './reconciler.ts'
import { createFindingStore, ProcessStore } from './store.ts'

/**
 * The queue holds the windows of 32 busy streams, and the handlers one request for each replica.
 */
const TRANSPORT = { queueBytesMax: 8 * 2 ** 20, handlersMax: 256 }

interface Parts extends ReconcilerDeps {
  readonly host: ProcessHost
}

/** Creates the running component. */
export function createProcesses(
  context: Context,
  { processReplicas: replicasMax }: { readonly processReplicas: number },
): RunningComponent<typeof PROCESS_COMMANDS> {
  const { clock, random, logger, fabric, innerServices } = context
  const [stopped, ends] = [new AbortController(), new AsyncDisposableStack()]
  const { signal } = stopped
  const [store, findings] = [new ProcessStore(context), createFindingStore(context)]
  const deps = { ...context, findings, replicasMax, signal }
  const policy = createPolicy(deps)
  const transport = context.transport('processes', TRANSPORT)
  const storage = createDiskStorage(context.folder)
  const host = ends.use(
    createProcessHost(
      { clock, random, logger, transport, table: store, storage, policy },
      { replicasMax },
    ),
  )
  const services: InnerServices = {
    has: (name) => store.named(name)?.listens === true,
    connect: (name) => host.connect(name),
  }
  const listeners = ends.use(new Listeners(fabric.nodeId, services))
  const parts = { ...deps, host, store, policy, listeners }
  return {
    ...reportsOf(parts),
    handlers: processHandlers(parts),
    start: async () => {
      await host.start()
      ends.use(store.follow())
      ends.use(findings.follow())
      innerServices.add(services)
      const running = runReconciler(context, parts)
      ends.defer(() => running)
    },
    isBusy: () => !store.isRead,
    [Symbol.asyncDispose]: async () => {
      stopped.abort(new Error('the node stops'))
      innerServices.delete(services)
      await ends.disposeAsync()
    },
  }
}

/** Returns the hooks by which the node learns about processes. */
function reportsOf(parts: Parts): Partial<RunningComponent> {
  const { host, store, listeners, findings, fabric } = parts
  const own = (): ProcessDefinition[] =>
    store.list().filter((one) => nodesOf(one).includes(fabric.nodeId))
  const faultOf = ({ id, name }: ProcessDefinition): Finding[] => {
    const status = host.replicaOf(id)
    if (status?.state !== 'failed') return []
    return [FINDINGS['process-replica']({ process: name, error: `${status.message}` })]
  }
  return {
    offers: () => [offerOf(parts)],
    distrusts: (node) => wasOutvoted(parts, node),
    work: () => own().map(({ name }) => `a replica of the process ${name}`),
    partners: () =>
      own()
        .flatMap(nodesOf)
        .filter((node) => node !== fabric.nodeId),
    findings: ({ isPoll }) => [
      ...listeners.faults.values(),
      ...own().flatMap(faultOf),
      ...(isPoll ? [] : findings.all.filter((one) => isRecent(parts, one)).map(warningOf)),
    ],
    survey: async (options) => {
      await store.catchUp(undefined, options)
      return (await host.list()).map(surveyOf)
    },
    lostWith: async (node) =>
      (await host.list())
        .filter(({ definition, statuses }) => {
          const others = [...statuses.keys()].filter((one) => one !== node)
          return nodesOf(definition).includes(node) && others.length < QUORUM
        })
        .map(
          ({ definition }) => `the process ${definition.name}, unless its other replicas return`,
        ),
    beforeLeaving: async (departure, options) => {
      if (departure.scope !== 'network') return []
      return (await placedOf(parts, options)).flatMap((one) => dutiesOf(one, departure))
    },
    placer: {
      forecast: async (options) => {
        const all = await placedOf(parts, options)
        return { without: (gone) => all.flatMap((one) => shortfallsOf(one, gone)) }
      },
    },
  }
}

async function placedOf({ store, host, policy }: Parts, options: AbortOptions): Promise<Placed[]> {
  await store.catchUp(undefined, options)
  const [reports, candidates, all] = [await host.list(), policy.candidates(), store.list()]
  return reports
    .filter(({ exit }) => exit === undefined)
    .map((report) => {
      const spares = rankCandidates(candidates, report.definition, all).map(({ node }) => node)
      return { ...report, spares }
    })
}
