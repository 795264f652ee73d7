import type { SettingsTry } from '@mycelium/component'
import type { CommandContext } from '@mycelium/component/cli'
import type { Daemon, DaemonInit } from '../daemon.ts'
import { ignoredConfig } from '../read-config.ts'

/**
 * Runs the daemon until the signal aborts, and restarts it to try the network's settings. The log
 * goes to standard error: as sentences on a terminal, otherwise as JSON.
 */
export async function runNode(
  init: DaemonInit,
  { signal }: CommandContext,
  onStarted: (daemon: Daemon) => Promise<void>,
): Promise<void> {
  const { createDaemonLogger } = await import('../daemon-logger.ts')
  const logger = createDaemonLogger(init.effective)
  for (const why of [...(await ignoredConfig(init.paths)), ...init.effective.ignored])
    logger.log('warn', 'configuration ignored', { why })
  // This runs last, since the daemon logs while it stops.
  using _flushed = { [Symbol.dispose]: () => logger.flush?.() }
  let asked = Promise.withResolvers<SettingsTry>()
  const restart = (order: SettingsTry): void => asked.resolve(order)
  // A restart would end the workloads of a temporary node.
  const deps = { logger, ...(init.isTemporary !== true && { restart }) }
  const aborted = untilAborted(signal)
  const { startDaemon } = await import('../daemon.ts')
  let next: Daemon | undefined = await startDaemon(deps, init)
  for (let isFirst = true; next !== undefined; isFirst = false) {
    const stopped = await serve(next, isFirst)
    if (stopped === undefined) return
    asked = Promise.withResolvers()
    const { superviseTry } = await import('../trial/parent.ts')
    const { effective, ...supervised } = stopped
    next = await superviseTry(deps, { ...init, effective }, { ...supervised, signal })
  }

  /** Stops the daemon when it asks for a try, or for good when the signal aborts. */
  async function serve(started: Daemon, isFirst: boolean) {
    await using daemon = started
    if (isFirst) await onStarted(daemon)
    const order = await Promise.race([aborted, asked.promise])
    if (order !== undefined) {
      logger.log('info', 'node restarts to try settings', { revision: order.settings.revision })
      return { order, before: daemon.health(), effective: daemon.effective }
    }
    if (process.stderr.isTTY) process.stderr.write('\n') // ends the line with the terminal's ^C
    const { reason } = signal as { readonly reason: unknown }
    logger.log('info', 'node stops', { socket: daemon.socket, reason })
    return undefined
  }
}

async function untilAborted(signal: AbortSignal): Promise<undefined> {
  if (signal.aborted) return
  await new Promise<void>((resolve) => {
    signal.addEventListener('abort', () => {
      resolve()
    })
  })
}
