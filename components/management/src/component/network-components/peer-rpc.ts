/** The request with which `component add` has another full node try a version. */
import { ForbiddenError, UsageError } from '@mycelium/component'
import { PeerRequest } from '@mycelium/component/peers'
import type { AbortOptions, NodeId } from '@mycelium/interface'
import * as z from 'zod'
import type { TrialReport } from '../../core/trial-watch.ts'
import { SUPPLIER } from './constants.ts'
import type { Context } from './context.ts'
import type { Trial } from './own-component.ts'
import type { Reconciler } from './reconciler.ts'

/** With `mayBegin`, the node begins the try unless it has. A restarted daemon has none. */
const request = z.object({ name: z.string(), token: z.string(), mayBegin: z.boolean() })
const report = z.object({
  state: z.enum(['none', 'loading', 'running', 'failed']),
  message: z.string().optional(),
})

export const TRIALS = new PeerRequest<z.output<typeof request>, TrialReport>({
  name: SUPPLIER,
  summary: 'have the node try the version of a component that the caller has recorded',
  callers: 'full-nodes',
  request,
  response: report,
  timeoutMs: 5_000,
  responseTo: (error) => {
    if (error instanceof ForbiddenError || error instanceof UsageError) return { state: 'none' }
    throw error
  },
})

const MESSAGE_LENGTH_MAX = 1_024

export function reportOf(trial: Trial | undefined): TrialReport {
  if (trial === undefined) return { state: 'none' }
  const { loaded } = trial
  const failure = trial.failure ?? loaded?.uncaught
  const message = (failure ?? loaded?.failedCheck)?.slice(0, MESSAGE_LENGTH_MAX)
  return { state: failure === undefined ? (loaded ? 'running' : 'loading') : 'failed', message }
}

/** Asks a node about its try. Resolves to `undefined` if it does not answer. */
export async function askTrial(
  context: Context,
  node: NodeId,
  asked: z.output<typeof request>,
  options: AbortOptions,
): Promise<TrialReport | undefined> {
  return await TRIALS.ask(context, node, asked, options).catch(() => undefined)
}

/** Answers a request. A node tries only the candidate that an authority has recorded. */
export function answerTrial(
  { store }: Context,
  reconciler: Reconciler,
  from: NodeId,
  asked: z.output<typeof request>,
): TrialReport {
  const { candidate } = store.cached(asked.name)
  if (candidate?.token !== asked.token || candidate.by !== from) return { state: 'none' }
  const own = reconciler.componentOf(candidate.name)
  const trial = own.trial?.addition.token === candidate.token ? own.trial : undefined
  return reportOf(trial ?? (asked.mayBegin ? own.beginTrial(candidate) : undefined))
}
