/** Drains this machine while its system shuts down. */
import { isReachable } from '@mycelium/component'
import { pause, unlessAborted, within, withTimeout } from '@mycelium/interface/system'
import { drainIn } from '../../core/turn.ts'
import type { Context } from './context.ts'
import { ask } from './peer-rpc.ts'
import { isShuttingDown } from './systemd.ts'

/** The time for the drain. systemd kills a unit 90 s after it has asked it to stop. */
const DRAIN_MS_MAX = 60_000
/** The time for one access to the shared state. Without a majority, nothing can be moved. */
const STATE_MS_MAX = 10_000
const POLL_INTERVAL_MS = 250

/** Resolves when the machine is drained, the time is up, or only the daemon stops. */
export async function drainIfDue(context: Context): Promise<void> {
  const { membership, clock, logger, store, runId, shutdown } = context
  if (shutdown.phase !== undefined) return await finishShutdown(context)
  const { node, network } = membership.status()
  const others = context.members().filter(({ isSelf, state }) => !isSelf && state !== 'away')
  if (others.length === 0 || network?.certificate.nodeType === 'hypha') return
  const authorities = network?.authorities.filter((one) => isReachable(context, one)) ?? []
  const authority = authorities.includes(node) ? node : authorities[0]
  if (authority === undefined || !(await isShuttingDown())) return
  logger.log('info', 'the system shuts down')
  try {
    await withTimeout({ clock, ms: DRAIN_MS_MAX }, async (end) => {
      await within(STATE_MS_MAX, end, (signal) =>
        ask(context, authority, { type: 'shutdown', runId }, { signal }),
      )
      for (; ; await pause(POLL_INTERVAL_MS, end, clock)) {
        const record = await within(STATE_MS_MAX, end, (signal) => store.read({ signal }))
        if (drainIn(record, node)?.phase !== 'draining') return
      }
    })
  } catch (error) {
    const { waits = [] } = drainIn(store.cached, node) ?? {}
    logger.log('warn', 'the node stops before it is drained', { waits, error: String(error) })
  }
}

/** Lets a shutdown of the whole network finish, since no machine could take the work. */
async function finishShutdown({ clock, shutdown }: Context): Promise<void> {
  if (shutdown.isOver || !(await isShuttingDown())) return
  await withTimeout({ clock, ms: DRAIN_MS_MAX }, (end) => unlessAborted(shutdown.report, end))
}
