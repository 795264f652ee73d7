import { codeOf, firstOf } from '@mycelium/component'
import { retry } from '@mycelium/interface/system'
import { type Daemon, type DaemonDeps, type DaemonInit, startDaemon } from '../daemon.ts'

const ATTEMPTS_MAX = 60
const RETRY_MS = 500

/**
 * Starts a daemon right after another one has stopped. In between, a command may have opened the
 * data directory for itself, so this waits for it. Otherwise it rejects like `startDaemon`.
 */
export async function startAgain(deps: DaemonDeps, init: DaemonInit): Promise<Daemon> {
  const isTransient = (error: unknown): boolean => codeOf(firstOf(error)) === 'ERR_IDENTITY_LOCKED'
  return await retry({ isTransient, triesMax: ATTEMPTS_MAX, pauseMs: RETRY_MS }, () =>
    startDaemon(deps, init),
  )
}
