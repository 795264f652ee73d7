import {
  type ActorOptions,
  callerOf,
  type Finding,
  type HandlerOptions,
  isReachable,
  NotReadyError,
  type RunningComponent,
} from '@mycelium/component'
import type { AbortOptions } from '@mycelium/interface'
import { openAccess } from './access.ts'
import type { BackupOverview, Commands } from './commands.ts'
import { NETWORK_KEY } from './constants.ts'
import { type BackupDeps, checkFullNode, type Context, type Job } from './context.ts'
import {
  backupMetrics,
  type BackupRecords,
  findingsOf,
  overviewOf,
  readOverview,
  readRecords,
} from './describe.ts'
import { DirectoryCheck } from './directory-check.ts'
import { listBackups, readDisk, restore } from './handlers/restores.ts'
import { checkNow, pruneNow, removeBackups, runNow, testNow } from './handlers/runs.ts'
import { clone, list, remove, rollBack, take } from './handlers/snapshots.ts'
import { pause, setTarget, turnOff } from './handlers/target.ts'
import { BridgeCheck } from './bridge-check.ts'
import { MountCheck } from './mount-check.ts'
import { reconcile } from './reconciler.ts'
import { BackupStore } from './store.ts'

const FRESH_MS = 10_000

/** Creates the running component, with its command handlers and its schedule. */
export function createBackups(deps: BackupDeps): RunningComponent<Commands> {
  const stopping = new AbortController()
  const store = new BackupStore(deps)
  const context: Context = {
    ...deps,
    store,
    call: callerOf(deps),
    stopped: stopping.signal,
    imagesOfBackups: new Map(),
  }
  const ends = new AsyncDisposableStack()
  const checks = [new DirectoryCheck(context), new MountCheck(context), new BridgeCheck(context)]
  /** What `status` has just read. At other times, the cached records stand in, which may lag. */
  let fresh: { readonly records: BackupRecords; readonly until: number } | undefined
  const records = (): BackupRecords => {
    const { target, items } = store.cached
    if (target && fresh && deps.clock.now() < fresh.until) return fresh.records
    const disks = items.flatMap(({ key }) => (key === NETWORK_KEY ? [] : { key }))
    return { target, items, disks }
  }
  const overview = (): BackupOverview => overviewOf(context, records())
  const refresh = async (): Promise<void> => {
    if (store.cached.target === undefined) return
    fresh = { records: await readRecords(context, stopping), until: deps.clock.now() + FRESH_MS }
  }
  const sharedFindings = (isPoll: boolean): Finding[] => {
    // Every member shows the faults of all, so only one reports those.
    if (isFirstFullNode(context)) return findingsOf(context, records())
    if (isPoll) return []
    return findingsOf(context, records()).filter(({ kind }) => kind.scope === 'network')
  }
  return {
    start: () => {
      for (const following of store.follow()) ends.use(following)
      for (const running of [reconcile(context), ...checks.map((one) => one.run())])
        ends.defer(() => running)
    },
    handlers: handlersOf(context),
    refresh,
    // Backups are no service, but the verdict includes their warnings.
    survey: () => refresh().then(() => []),
    status: () => {
      const { target, items } = overview()
      if (target === undefined) return { fields: {} }
      const saved = items.filter((one) => one.saved && one.name !== NETWORK_KEY).length
      const backups = `${saved} of ${items.length - 1} saved to ${target.url}`
      return { fields: { backups } }
    },
    findings: ({ isPoll }) => [...sharedFindings(isPoll), ...checks.flatMap((one) => one.findings)],
    metrics: () => (store.cached.target ? backupMetrics(overview()) : []),
    [Symbol.asyncDispose]: async () => {
      stopping.abort(new NotReadyError('the node is stopping'))
      await ends.disposeAsync()
    },
  }
}

function handlersOf(context: Context): RunningComponent<Commands>['handlers'] {
  const { store, stopped, askState } = context
  const handler =
    <Input, Result>(work: (context: Context, input: Input, job: Job) => Promise<Result>) =>
    (
      input: Input,
      { signal = stopped, conversation, actor }: HandlerOptions & ActorOptions,
    ): Promise<Result> => {
      checkFullNode(context)
      // The signal already reports a caller that has gone.
      const onProgress = (line: string): void =>
        void conversation?.send({ type: 'progress', line }).catch(() => {})
      return askState(() =>
        work(context, input, { signal: AbortSignal.any([signal, stopped]), onProgress, actor }),
      )
    }
  const passphrase = async (options: AbortOptions) => ({
    passphrase: openAccess(context, await store.target(options)).passphrase,
  })
  return {
    'snapshot.list': handler(list),
    'snapshot.take': handler(take),
    'snapshot.remove': handler(remove),
    'snapshot.clone': handler(clone),
    'snapshot.rollback': handler(rollBack),
    'backup.show': (_, options) => askState(() => readOverview(context, options)),
    'backup.to': handler(setTarget),
    'backup.pause': handler(pause),
    'backup.off': handler((_, __, job) => turnOff(context, job)),
    'backup.passphrase': handler((_, __, job) => passphrase(job)),
    'backup.run': handler(runNow),
    'backup.test': handler(testNow),
    'backup.check': handler(checkNow),
    'backup.list': handler(listBackups),
    'backup.remove': handler(removeBackups),
    'backup.prune': handler(pruneNow),
    'backup.restore': handler(restore),
    'backup.read': (input, options) =>
      handler((_, __, job) =>
        readDisk(context, input, { ...job, conversation: options.conversation }),
      )(input, options),
  }
}

function isFirstFullNode(context: Context): boolean {
  const { node: self, network } = context.membership.status()
  return (
    network?.authorities.toSorted().find((node) => node === self || isReachable(context, node)) ===
    self
  )
}
