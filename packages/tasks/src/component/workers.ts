/** Finds the workers of the network, and reports what they have done. */
import type { BulkChannel, NodeId } from '@mycelium/interface'
import { withTimeout } from '@mycelium/interface/system'
import type { TaskResult } from '../result-verifier.ts'
import type { CommandResult } from './commands.ts'
import { FEATURES, type TaskManager, WORKER_SERVICE } from './task-manager.ts'

/** The most candidates from which workers are drawn. */
const CANDIDATES_MAX = 64
/** The timeout for opening a channel to a worker. Slower workers are left out. */
const OPEN_MS_MAX = 5_000
/** A task's deadline as a multiple of its timeout. It restarts if its worker is lost. */
const DEADLINE_FACTOR = 3
/** The extra time for a verified task, on whose result a BFT group may have to decide. */
const JUDGING_MS = 30_000

const TOO_OLD = { verifies: 'to verify', manifests: 'for WASI programs and large tasks' }

export type Attribution = Omit<CommandResult<'task.run'>, 'output'>

/** Returns the candidate workers, trusted ones first, and advice in case they are too few. */
export function findCandidates(
  tasks: TaskManager,
  feature: keyof typeof FEATURES | undefined,
): { readonly candidates: readonly NodeId[]; readonly fix: string } {
  const reached = tasks.deps.directory.offersOf(WORKER_SERVICE).filter(({ isReached }) => isReached)
  const able = reached.filter(
    ({ details }) => !feature || details?.[feature]?.includes(FEATURES[feature]),
  )
  const nodes = new Set(able.map(({ node }) => node))
  const ranks = Object.groupBy(nodes, (node) => tasks.trust.standingOf(node).rank)
  const { trusted = [], unproven = [], barred = [] } = ranks
  const hasOld = feature && able.length < reached.length
  const fix =
    'set taskThreads in the configuration of more nodes' +
    (hasOld ? `, or update those that are too old ${TOO_OLD[feature]}` : '') +
    (barred.length > 0 ? ` (excluded as Byzantine: ${barred.join(', ')})` : '')
  return { candidates: [...trusted, ...unproven].slice(0, CANDIDATES_MAX), fix }
}

/** Opens a channel to a worker. It logs a failure, and then returns nothing. */
export async function openWorker(
  { deps: { clock, channels, logger } }: TaskManager,
  node: NodeId,
  purpose: string,
): Promise<BulkChannel | undefined> {
  try {
    return await withTimeout({ clock, ms: OPEN_MS_MAX }, (signal) =>
      channels.open(node, purpose, { signal }),
    )
  } catch (error) {
    logger.log('info', 'a worker cannot be reached', { error: String(error) })
    return undefined
  }
}

/** Returns the time within which a task must settle, if it need not wait for others. */
export function deadlineMsOf(task: { timeoutMs: number; liarsMax: number }): number {
  return DEADLINE_FACTOR * task.timeoutMs + (task.liarsMax > 0 ? JUDGING_MS : 0)
}

/** Says who has computed a result, and logs the Byzantine workers. */
export function attributionOf(tasks: TaskManager, { worker, verified }: TaskResult): Attribution {
  if (verified === undefined) return { worker }
  const { agreeing, liars, isFinal } = verified
  for (const node of liars)
    tasks.deps.logger.log('warn', 'a worker is Byzantine', { node, isFinal })
  return { worker, verified: { agreeing: [...agreeing], liars: [...liars], isFinal } }
}
