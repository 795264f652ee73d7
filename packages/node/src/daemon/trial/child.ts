/** The child process of a try. It runs a whole daemon with the given settings. */
import { once } from 'node:events'
import { Worker } from 'node:worker_threads'
import { UsageError } from '@mycelium/component'
import { embed } from '@mycelium/interface/embed'
import { pause } from '@mycelium/interface/system'
import { compose, withLedger } from '../../config/read-config.ts'
import { oneLine } from '../../failures.ts'
import { version } from '../../version.ts'
import { createDaemonLogger } from '../daemon-logger.ts'
import { handlerOfUncaught } from '../uncaught-errors.ts'
import { STOP_MS_MAX, type TrialOrder, type TrialReport } from './messages.ts'
import { startAgain } from './start-again.ts'

const REPORT_INTERVAL_MS = 200
const WATCHDOG = embed('./watchdog-main.ts', import.meta.url)

/** Runs the daemon and reports its health, until `ended` aborts or the parent process is gone. */
export async function runTrial(ended: AbortSignal): Promise<void> {
  if (!process.connected) throw new UsageError('only a daemon runs this command')
  const orphaned = new AbortController()
  process.once('disconnect', () => orphaned.abort())
  const signal = AbortSignal.any([ended, orphaned.signal])
  // A report that cannot be sent has no reader any more.
  const send = (report: TrialReport): void => void process.send?.(report, undefined, {}, () => {})
  process.on('uncaughtExceptionMonitor', (error) => {
    if (!handlerOfUncaught(error)) send({ crash: oneLine(error) })
  })
  try {
    const [order] = (await once(process, 'message', { signal })) as [TrialOrder]
    const { paths, local, settings, limitMs, isDev, reached } = order
    const workerData = limitMs + 2 * STOP_MS_MAX
    new Worker(WATCHDOG, { eval: true, execArgv: [], workerData }).unref()
    const composition = await compose(paths, local.overrides)
    const effective = withLedger({ local, composition }, { good: settings })
    const logger = createDaemonLogger(effective)
    const init = { paths, effective, version: version(), isDev, isTrial: true }
    await using daemon = await startAgain({ logger }, init)
    while (!signal.aborted) {
      send({ health: daemon.health(reached) })
      await pause(REPORT_INTERVAL_MS, signal)
    }
  } catch (error) {
    if (signal.aborted) return
    send({ failure: oneLine(error) })
    await once(signal, 'abort')
  } finally {
    if (process.connected) process.disconnect?.()
  }
}
