import { reapInheritedChildren } from '@mycelium/ram'
import type { Daemon, DaemonDeps, DaemonInit } from '../daemon.ts'
import { startAgain } from './start-again.ts'

/** Starts the daemon of a release that has just replaced the process of the former one. */
export async function startAfterTry(deps: DaemonDeps, init: DaemonInit): Promise<Daemon> {
  try {
    // The host processes of VMs are still children of this process.
    reapInheritedChildren()
  } catch (error) {
    deps.logger.log('warn', 'ended processes of the former release stay as zombies', { error })
  }
  return await startAgain(deps, init)
}
