import type { CommandContext } from '@mycelium/component/cli'
import type { Daemon, DaemonInit } from '../daemon.ts'
import { createLineSink } from '../line-sink.ts'
import { ignoredConfig } from '../read-config.ts'

/**
 * Runs the daemon until the signal aborts. The log goes to standard error: as sentences on a
 * terminal, otherwise as JSON.
 */
export async function runNode(
  init: DaemonInit,
  { signal }: CommandContext,
  onStarted: (daemon: Daemon) => Promise<void>,
): Promise<void> {
  const { createLogger } = await import('../logger.ts')
  const logger = createLogger({
    level: init.effective.config.logLevel,
    form: process.stderr.isTTY ? 'sentences' : 'json',
    words: init.effective.composition.words,
    write: createLineSink(process.stderr, (count) => {
      logger.log('warn', 'log lines were dropped because the reader is too slow', { count })
    }),
    unixMs: Date.now,
  })
  for (const why of await ignoredConfig(init.paths))
    logger.log('warn', 'configuration ignored', { why })
  // This runs last, since the daemon logs while it stops.
  using _flushed = { [Symbol.dispose]: () => logger.flush?.() }
  const { startDaemon } = await import('../daemon.ts')
  await using daemon = await startDaemon({ logger }, init)
  await onStarted(daemon)
  await untilAborted(signal)
  if (process.stderr.isTTY) process.stderr.write('\n') // ends the line with the terminal's ^C
  const { reason } = signal as { readonly reason: unknown }
  logger.log('info', 'node stops', { socket: daemon.socket, reason })
}

async function untilAborted(signal: AbortSignal): Promise<void> {
  if (signal.aborted) return
  await new Promise<void>((resolve) => {
    signal.addEventListener('abort', () => {
      resolve()
    })
  })
}
