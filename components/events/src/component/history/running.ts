import { uptime } from 'node:os'
import { NotReadyError, type RunningComponent } from '@mycelium/component'
import type { NewEvent } from '@mycelium/component/core'
import { unlessAborted } from '@mycelium/interface/system'
import type { Context } from '../context.ts'
import type { HISTORY_COMMANDS } from './commands.ts'
import { listEvents } from './handlers.ts'
import { Outbox } from './outbox.ts'
import { HistoryRpc } from './peer-rpc.ts'
import { watchFindings, watchMachines } from './reconciler.ts'
import { EventStore } from './store.ts'

/** How long a stopping daemon waits for a write, which never ends on a hung disk. */
const STOP_MS_MAX = 2_000
/** A daemon that starts this soon after its machine mentions the boot. */
const BOOTED_SECONDS_MAX = 180

export function createHistory(context: Context): RunningComponent<typeof HISTORY_COMMANDS> {
  const stopped = new AbortController()
  const ends = new AsyncDisposableStack()
  const store = new EventStore(context.folder)
  ends.defer(() => unlessAborted(store.idle(), AbortSignal.timeout(STOP_MS_MAX)))
  const rpc = ends.use(new HistoryRpc(context, store))
  const outbox = new Outbox(context, rpc, stopped.signal)
  if (context.history) ends.defer(context.history.follow((event) => outbox.add(event)))
  return {
    start: () => {
      const { nodeType } = context.membership.status().network?.certificate ?? {}
      if (nodeType !== 'hypha') outbox.add(startEvent(context))
      const watches = [watchMachines, watchFindings].map((watch) =>
        watch(context, outbox, stopped.signal),
      )
      for (const loop of [outbox.run(), ...watches]) ends.defer(() => loop)
    },
    handlers: {
      'events.list': (input, { signal = stopped.signal }) =>
        listEvents({ ...context, rpc, outbox }, input, signal),
    },
    [Symbol.asyncDispose]: async () => {
      stopped.abort(new NotReadyError('the node is stopping'))
      await ends.disposeAsync()
    },
  }
}

function startEvent({ membership: { node }, version }: Context): NewEvent {
  const seconds = Math.round(uptime())
  const boot = seconds < BOOTED_SECONDS_MAX ? ` The machine had booted ${seconds} s before.` : ''
  const message = `The daemon of ${node} started, with version ${version}.${boot}`
  return { type: 'daemon.started', subject: node, message }
}
