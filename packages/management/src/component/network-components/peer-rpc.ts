/** The request with which `component add` has another full node try a version. */
import { jsonCodec } from '@mycelium/component/records'
import type { AbortOptions, NodeId } from '@mycelium/interface'
import { withTimeout } from '@mycelium/interface/system'
import * as z from 'zod'
import type { TrialReport } from '../../core/trial-watch.ts'
import type { Context } from './context.ts'
import type { Trial } from './own-component.ts'
import type { Reconciler } from './reconciler.ts'

const REQUEST_MS_MAX = 5_000

/** With `mayBegin`, the node begins the try unless it has. A restarted daemon has none. */
const request = z.object({ name: z.string(), token: z.string(), mayBegin: z.boolean() })
const report = z.object({
  state: z.enum(['none', 'loading', 'running', 'failed']),
  message: z.string().optional(),
})

const [requests, reports] = [jsonCodec(request), jsonCodec<TrialReport>(report)]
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
  { clock, peers }: Context,
  node: NodeId,
  asked: z.output<typeof request>,
  options: AbortOptions,
): Promise<TrialReport | undefined> {
  const bytes = await withTimeout({ clock, ms: REQUEST_MS_MAX, ...options }, (signal) =>
    peers.request(node, requests.encode(asked), { signal }),
  ).catch(() => undefined)
  return bytes && reports.decode(bytes, 'response')
}

/** Answers a request. A node tries only the candidate that an authority has recorded. */
export function answerTrial(
  { store }: Context,
  reconciler: Reconciler,
  from: NodeId,
  bytes: Uint8Array,
): Uint8Array {
  const asked = requests.decode(bytes, 'request')
  const candidate = asked && store.cached(asked.name).candidate
  if (!asked || candidate?.token !== asked.token || candidate.by !== from)
    return reports.encode({ state: 'none' })
  const own = reconciler.componentOf(candidate.name)
  const trial = own.trial?.addition.token === candidate.token ? own.trial : undefined
  return reports.encode(reportOf(trial ?? (asked.mayBegin ? own.beginTrial(candidate) : undefined)))
}
