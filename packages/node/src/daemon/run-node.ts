import { once } from 'node:events'
import { setTimeout } from 'node:timers/promises'
import type { HaltOrder, ReleaseTry, SettingsTry } from '@mycelium/component'
import type { CommandContext } from '@mycelium/component/cli'
import type { Logger } from '@mycelium/interface'
import { ignoredConfig } from '../config/read-config.ts'
import type { Daemon, DaemonInit } from './daemon.ts'
import type { Halt } from './halted.ts'

type Order = SettingsTry | ReleaseTry | Halt

/** How often a node that has started unready is checked, which may go on for days. */
const POLL_INTERVAL_MS = 250

/** Reports on a node that has become ready. */
export type OnReady = (daemon: Daemon) => Promise<void>

/**
 * Runs the daemon until the signal aborts, and restarts it to try the network's settings or a
 * release, or after a shutdown. The log goes to standard error: as sentences on a terminal,
 * otherwise as JSON.
 *
 * @param init - with the options of `up` besides the directories as `args`
 * @param onStarted - reports on the node. If that is not ready yet, it returns the later report
 */
export async function runNode(
  init: DaemonInit & { readonly args: readonly string[] },
  { signal }: Pick<CommandContext, 'signal'>,
  onStarted: (daemon: Daemon) => Promise<OnReady | undefined>,
): Promise<void> {
  const { createDaemonLogger } = await import('./daemon-logger.ts')
  const logger = createDaemonLogger(init.effective)
  for (const why of [...(await ignoredConfig(init.paths)), ...init.effective.ignored])
    logger.log('warn', 'configuration ignored', { why })
  // This runs last, since the daemon logs while it stops.
  using _flushed = { [Symbol.dispose]: () => logger.flush?.() }
  // Without a terminal, the cgroup belongs to the program that has started the daemon.
  using _group =
    process.stderr.isTTY && !init.isDev
      ? (await import('./own-cpu-group.ts')).enterOwnCpuGroup(logger)
      : undefined
  let asked = Promise.withResolvers<Order>()
  const ask = (order: Order): void => asked.resolve(order)
  // A restart would end the workloads of a temporary node.
  const restarts = init.isTemporary ? {} : { restart: ask }
  const aborted = untilAborted(signal)
  const { startDaemon } = await import('./daemon.ts')
  const { createReleases } = await import('./releases.ts')
  const releases = createReleases({ logger, ...restarts }, init)
  const { beginHalt, waitForResume } = await import('./halted.ts')
  const halt = (order: HaltOrder): void => ask(beginHalt(order, signal))
  const deps = { logger, releases, halt, ...restarts }
  const start = releases.isInTry
    ? (await import('./trial/after-try.ts')).startAfterTry
    : startDaemon
  let next: Daemon | undefined = await start(deps, init)
  await releases.confirm()
  let onReady: OnReady | undefined
  for (let isFirst = true; next !== undefined; isFirst = false) {
    const stopped = await serve(next, isFirst)
    if (stopped === undefined) return
    asked = Promise.withResolvers()
    const { order, before, effective } = stopped
    const [again, supervised] = [
      { ...init, effective },
      { before, signal },
    ]
    if ('resumeCommand' in order) next = await waitForResume(deps, again, order, signal)
    else if ('settings' in order) {
      const { trySettings } = await import('./trial/settings.ts')
      next = await trySettings(deps, again, order, supervised)
    } else {
      const { tryRelease } = await import('./trial/release.ts')
      next = await tryRelease(deps, again, order, supervised)
    }
  }

  /** Stops the daemon when it asks for that, or for good when the signal aborts. */
  async function serve(started: Daemon, isFirst: boolean) {
    await using daemon = started
    if (isFirst) onReady = await onStarted(daemon)
    const ended = Promise.race([aborted, asked.promise])
    if (onReady !== undefined && (await isReadyBefore(daemon, ended))) {
      await onReady(daemon)
      onReady = undefined
    }
    const order = await ended
    if (order !== undefined) {
      logOrder(logger, order, releases.installedVersion)
      return { order, before: daemon.health(), effective: daemon.effective }
    }
    if (process.stderr.isTTY) process.stderr.write('\n') // ends the line with the terminal's ^C
    const { reason } = signal as { readonly reason: unknown }
    logger.log('info', 'node stops', { socket: daemon.socket, reason })
    return undefined
  }
}

function logOrder(logger: Logger, order: Order, installedVersion: string): void {
  if ('resumeCommand' in order) logger.log('info', 'node shuts down')
  else if ('settings' in order) {
    logger.log('info', 'node restarts to try settings', { revision: order.settings.revision })
  } else {
    const version = order.release?.version ?? installedVersion
    logger.log('info', 'node restarts to try a release', { version })
  }
}

/** Waits until the node is ready or `end` resolves, and returns whether it was ready first. */
async function isReadyBefore(daemon: Daemon, end: Promise<unknown>): Promise<boolean> {
  const wait = { isOver: false }
  void end.then(() => (wait.isOver = true))
  while (!wait.isOver && !daemon.status.isReady) await setTimeout(POLL_INTERVAL_MS)
  return !wait.isOver
}

async function untilAborted(signal: AbortSignal): Promise<undefined> {
  if (!signal.aborted) await once(signal, 'abort')
}
