import { setTimeout } from 'node:timers/promises'
import { codeOf, firstOf } from '@mycelium/component'
import { type Daemon, type DaemonDeps, type DaemonInit, startDaemon } from '../daemon.ts'

const ATTEMPTS_MAX = 60
const RETRY_MS = 500

/**
 * Starts a daemon right after another one has stopped. In between, a command may have opened the
 * data directory for itself, so this waits for it. Otherwise it rejects like `startDaemon`.
 */
export async function startAgain(deps: DaemonDeps, init: DaemonInit): Promise<Daemon> {
  for (let attempt = 1; ; attempt++) {
    try {
      return await startDaemon(deps, init)
    } catch (error) {
      if (codeOf(firstOf(error)) !== 'ERR_IDENTITY_LOCKED' || attempt === ATTEMPTS_MAX) throw error
      await setTimeout(RETRY_MS)
    }
  }
}
