/** Tries settings while no daemon runs. */
import type { SettingsTry } from '@mycelium/component'
import { confirmTry, spendTry } from '@mycelium/component/core'
import { writeLedger } from '../../config/network-settings.ts'
import { type LoadedConfig, withLedger } from '../../config/read-config.ts'
import { oneLine } from '../../failures.ts'
import { ownLaunch } from '../../launch.ts'
import type { Daemon, DaemonDeps, DaemonInit } from '../daemon.ts'
import { runChild, type Supervision } from './parent.ts'
import { startAgain } from './start-again.ts'

/** How long the daemon has to stay healthy. Components that start for records start within it. */
const HOLD_MS = 3_000

/**
 * Runs a spent try while no daemon runs, and records its outcome. Resolves to the next daemon,
 * which has the new settings only if they passed, or to undefined once `signal` has aborted.
 */
export async function trySettings(
  deps: DaemonDeps,
  init: DaemonInit,
  { id, settings, limitMs }: SettingsTry,
  supervised: Supervision,
): Promise<Daemon | undefined> {
  const { logger } = deps
  const { paths, effective } = init
  const { revision } = settings
  const startWith = async (next: LoadedConfig): Promise<Daemon> => {
    logger.level = next.config.logLevel
    return await startAgain(deps, { ...init, effective: next })
  }
  const program = { node: process.execPath, script: process.argv[1] ?? '' }
  const times = { holdMs: HOLD_MS, unhealthyMsMax: limitMs, limitMs }
  const child = { program, release: ownLaunch().release, settings, ...times }
  let failure = await runChild(init, child, supervised).catch(oneLine)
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
