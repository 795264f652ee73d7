/** Work on the network's own repository, which only one node does at a time. */
import { hostname } from 'node:os'
import { acquireLock, withRemedy } from '@mycelium/component'
import { pause } from '@mycelium/interface/system'
import type { Failure } from '../schedule.ts'
import { openAccess } from '../access.ts'
import { NETWORK_KEY } from '../constants.ts'
import type { Context, Job } from '../context.ts'
import type { Item, Target } from '../store.ts'
import { openTarget } from '../target-directory.ts'
import { RepositoryWorker } from '../worker/client.ts'
import { tryRemoveTestCopies } from './test-copies.ts'

/** How long the next run waits if this daemon dies. It outlasts an election on a busy machine. */
const TTL_MS = 30_000
/** The interval at which other nodes are told what a run is doing. */
export const ACTIVITY_INTERVAL_MS = 10_000
const MESSAGE_CHARS_MAX = 500

export interface Run extends Job {
  readonly context: Context
  readonly target: Target
  readonly worker: RepositoryWorker
}

/**
 * Runs `work` under a network-wide lease, with the target's record as it is by then. No test runs
 * meanwhile, so it first removes the copy that one has left.
 */
export async function withRunLock<Result>(
  context: Context,
  job: Job,
  work: (target: Target, job: Job) => Promise<Result>,
): Promise<Result> {
  await using lock = await acquireLock(context, 'backup/run', {
    ttlMs: TTL_MS,
    signal: job.signal,
    onWait: () => job.onProgress('waiting for the backup run that is under way'),
  })
  const { signal } = lock
  const target = await context.store.target({ signal })
  const { testCopy } = await context.store.item(target, NETWORK_KEY, { signal })
  if (testCopy !== undefined) await tryRemoveTestCopies(context, target, { signal })
  return await work(target, { ...job, signal })
}

/** Opens the network's repository, unless this node refuses its directory. */
export async function openOwnRepository(
  context: Context,
  target: Target,
  { signal, isUnattended = false }: Job,
): Promise<RepositoryWorker> {
  const access = { ...openAccess(context, target), isKnownToWork: isUnattended }
  const open = (): Promise<RepositoryWorker> => RepositoryWorker.open(context, access, signal)
  return await openTarget(context, { url: target.url, open }, { signal })
}

/** Opens the repository for `work`, and shows its progress on all nodes. It needs the lock. */
export async function withRepository<Result>(
  context: Context,
  target: Target,
  job: Job,
  work: (run: Run) => Promise<Result>,
): Promise<Result> {
  const { store, clock, membership } = context
  await using worker = await openOwnRepository(context, target, job)
  await unlockAfterDeath({ ...job, context, target, worker })
  const over = new AbortController()
  let line = 'opening the repository'
  const announce = async (): Promise<void> => {
    const write = (activity?: Item['activity']) =>
      // What is not written only leaves `mycelium backup` without this line.
      store
        .changeItem(target, NETWORK_KEY, { activity }, { signal: context.stopped })
        .catch(() => {})
    for (; !over.signal.aborted; await pause(ACTIVITY_INTERVAL_MS, over.signal, clock))
      await write({
        node: membership.node,
        time: Math.floor(clock.unixMs()),
        line,
        hostname: hostname(),
      })
    await write()
  }
  const announcing = announce()
  try {
    const onProgress = (said: string): void => job.onProgress((line = said))
    return await work({ signal: job.signal, onProgress, context, target, worker })
  } finally {
    over.abort()
    await announcing
  }
}

/** Removes the locks of a run that has died, which would count as alive for half an hour. */
async function unlockAfterDeath({ context, target, worker, signal }: Run): Promise<void> {
  const { activity } = await context.store.item(target, NETWORK_KEY, { signal })
  if (activity?.hostname === undefined) return
  // It cannot have outlasted its last announcement by more than the interval and its lease.
  const ended = { hostname: activity.hostname, time: activity.time + ACTIVITY_INTERVAL_MS + TTL_MS }
  // The work itself reports a target that fails.
  await worker.ask('unlock', { ended }).catch(() => signal.throwIfAborted())
}

/** Records that nothing was saved, because this node cannot open the repository. */
export async function recordUnopened(
  context: Context,
  target: Target,
  error: unknown,
  job: Job,
): Promise<void> {
  // A directory need not be mounted on the substitute nodes.
  if (target.node !== context.membership.node && target.url.startsWith('file:')) return
  const saveFailure = failureOf(context, error)
  await context.store.changeItem(target, NETWORK_KEY, { saveFailure }, job)
}

export function failureOf({ clock }: Context, error: unknown): Failure {
  return {
    time: Math.floor(clock.unixMs()),
    message: withRemedy(error).slice(0, MESSAGE_CHARS_MAX),
  }
}
