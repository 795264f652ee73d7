/**
 * Tries settings in a child process. The daemon's own process stays as the supervisor, so a crash
 * or a hang is undone with or without an init system, and the node keeps its process id.
 */
import { type ChildProcess, spawn } from 'node:child_process'
import type { SettingsTry } from '@mycelium/component'
import { confirmTry, type Health, regressionOf, spendTry } from '@mycelium/component/core'
import type { Daemon, DaemonDeps, DaemonInit } from '../daemon.ts'
import { oneLine } from '../failures.ts'
import { writeLedger } from '../network-settings.ts'
import { type LoadedConfig, withLedger } from '../read-config.ts'
import { STOP_MS_MAX, type TrialOrder, type TrialReport } from './messages.ts'
import { startAgain } from './start-again.ts'

/** How long the daemon has to stay healthy. Components that start for records start within it. */
const HOLD_MS = 3_000
/** A child process that has sent nothing for this long counts as hung. */
const SILENCE_MS = 3_000

export interface SupervisedTry {
  readonly order: SettingsTry
  /** The health of the daemon that has just stopped. */
  readonly before: Health
  readonly signal: AbortSignal
}

/**
 * Runs a spent try while no daemon runs, and records its outcome. Resolves to the next daemon,
 * which has the new settings only if they passed, or to undefined once `signal` has aborted.
 */
export async function superviseTry(
  deps: DaemonDeps,
  init: DaemonInit,
  supervised: SupervisedTry,
): Promise<Daemon | undefined> {
  const { logger } = deps
  const { paths, effective, isDev = false } = init
  const { id, settings } = supervised.order
  const { revision } = settings
  const startWith = async (next: LoadedConfig): Promise<Daemon> => {
    logger.level = next.config.logLevel
    return await startAgain(deps, { ...init, effective: next })
  }
  const order = { ...supervised.order, paths, local: effective.local, isDev }
  let failure = await runChild(order, supervised).catch(oneLine)
  if (supervised.signal.aborted) return undefined
  if (failure === undefined) {
    try {
      const confirmed = confirmTry(id, settings)
      await writeLedger(paths, confirmed)
      logger.log('info', 'settings confirmed', { revision })
      return await startWith(withLedger(effective, confirmed))
    } catch (error) {
      failure = `its daemon did not start: ${oneLine(error)}`
    }
  }
  logger.log('warn', 'settings undone', { revision, why: failure })
  const undone = spendTry(effective.ledger, id, failure)
  // A disk that refuses this must not keep the node down.
  await writeLedger(paths, undone).catch((error: unknown) => {
    logger.log('warn', 'failed to save the outcome of a try', { error })
  })
  return await startWith({ ...effective, ledger: undone })
}

/** Resolves when the child process has ended, to the reason why the try failed, if it did. */
async function runChild(
  order: TrialOrder,
  { before, signal }: SupervisedTry,
): Promise<string | undefined> {
  if (signal.aborted) return undefined
  const args = [...process.execArgv, process.argv[1] ?? '', 'internal', 'try-settings']
  const child = spawn(process.execPath, [...args, '--config-dir', order.paths.configFolder], {
    stdio: ['ignore', 'ignore', 'inherit', 'ipc'],
  })
  const verdict = Promise.withResolvers<string | undefined>()
  const exited = exitOf(child)
  void exited.then((how) => verdict.resolve(`its daemon crashed (${how})`))
  let heardAt = -Infinity
  let healthySince: number | undefined
  let regression: string | undefined
  const isHung = (): boolean => performance.now() - heardAt > SILENCE_MS
  child.on('message', (report: TrialReport) => {
    heardAt = performance.now()
    if ('failure' in report) return verdict.resolve(`its daemon did not start: ${report.failure}`)
    regression = regressionOf({ before, now: report.health })
    healthySince = regression === undefined ? (healthySince ?? heardAt) : undefined
    if (heardAt - (healthySince ?? heardAt) >= HOLD_MS) verdict.resolve(undefined)
  })
  // A child process that cannot take the order exits, which is reported.
  child.send(order, () => {})
  const deadline = setTimeout(() => {
    const why = isHung() ? 'its daemon did not respond' : (regression ?? 'it was not yet stable')
    verdict.resolve(`after ${order.limitMs / 1_000} s, ${why}`)
  }, order.limitMs)
  const abort = (): void => verdict.resolve(undefined)
  signal.addEventListener('abort', abort)
  const failure = await verdict.promise
  signal.removeEventListener('abort', abort)
  clearTimeout(deadline)
  child.kill(isHung() ? 'SIGKILL' : 'SIGTERM')
  const kill = setTimeout(() => child.kill('SIGKILL'), STOP_MS_MAX)
  await exited
  clearTimeout(kill)
  return failure
}

/** Resolves to the exit code or signal of a process, or to the reason why it did not start. */
function exitOf(child: ChildProcess): Promise<string> {
  return new Promise((resolve) => {
    child.on('error', ({ message }) => resolve(message))
    child.once('exit', (code, killedBy) => resolve(killedBy ?? `exit code ${code}`))
  })
}
