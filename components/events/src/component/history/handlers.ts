import type { InputOf, ResultOf } from '@mycelium/component'
import { withNodeNames } from '@mycelium/component/core'
import { mergeEvents } from '../../core/merge-events.ts'
import { type Context, namesIn } from '../context.ts'
import type { HISTORY_COMMANDS } from './commands.ts'
import type { Outbox } from './outbox.ts'
import { type HistoryRpc, REPORTS_PER_EVENT } from './peer-rpc.ts'
import { selectEvents } from './store.ts'

/** The most full nodes that are asked. Each has all events of the time in which it ran. */
const NODES_ASKED_MAX = 5

type Spec = (typeof HISTORY_COMMANDS)['events.list']

/** Merges the histories of several full nodes, which fills the gaps of those that were off. */
export async function listEvents(
  context: Context & { readonly rpc: HistoryRpc; readonly outbox: Outbox },
  { subject, limit, ...range }: InputOf<Spec>,
  signal: AbortSignal,
): Promise<ResultOf<Spec>> {
  const { rpc, outbox } = context
  const names = namesIn(context)
  const ids = [...names].flatMap(([node, name]) => (name === subject?.toLowerCase() ? node : []))
  const subjects = subject === undefined ? [] : [subject, ...ids]
  const read = { ...range, subjects, limit: REPORTS_PER_EVENT * limit }
  const asked = rpc.fullNodes
    .toSorted((one, other) => Number(other.isConnected) - Number(one.isConnected))
    .slice(0, NODES_ASKED_MAX)
  const answers = await Promise.all(
    asked.map(async ({ node, isConnected }) =>
      isConnected ? await rpc.ask(node, { read }, signal).catch(() => undefined) : undefined,
    ),
  )
  signal.throwIfAborted()
  const all = [...answers.flatMap((events) => events ?? []), ...selectEvents(outbox.events, read)]
  return {
    events: mergeEvents(all)
      .slice(-limit)
      .map((event) => ({ ...event, message: withNodeNames(event.message, names) })),
    unread: asked.filter((_, index) => answers[index] === undefined).map(({ node }) => node),
  }
}
