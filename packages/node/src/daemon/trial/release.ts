/** Tries a release while no daemon runs. */
import { type ReleaseTry, socketIn } from '@mycelium/component'
import type { DaemonReleases } from '@mycelium/management/releases'
import { oneLine } from '../../failures.ts'
import { replaceProcess } from '../../launch.ts'
import type { Daemon, DaemonDeps, DaemonInit } from '../daemon.ts'
import { runChild, type Supervision } from './parent.ts'
import { startAgain } from './start-again.ts'

/**
 * Runs a spent try. If it passes, the release replaces this process and confirms the try once its
 * daemon has started. Otherwise this resolves to a daemon of this program, or to undefined once
 * `signal` has aborted.
 *
 * @param init - with the options of `up` besides the directories as `args`
 */
export async function tryRelease(
  deps: DaemonDeps & { readonly releases: DaemonReleases },
  init: DaemonInit & { readonly args: readonly string[] },
  { id, release, ...times }: ReleaseTry,
  supervised: Supervision,
): Promise<Daemon | undefined> {
  const { logger, releases } = deps
  const { paths, effective } = init
  const program = releases.programOf(release)
  const child = { program, release, settings: effective.ledger.good, ...times }
  const failure = await runChild(init, child, supervised).catch(oneLine)
  if (supervised.signal.aborted) return undefined
  if (failure === undefined) {
    const { dataFolder, configFolder, socket } = paths
    // That option also moves the socket. Without it, the environment gives the same directories.
    const data = socket === socketIn(dataFolder) ? ['--data-dir', dataFolder] : []
    const args = [...data, '--config-dir', configFolder, ...(init.isDev ? ['--dev'] : [])]
    logger.flush?.()
    replaceProcess(program, ['up', ...args, ...init.args], { release, passedTry: id })
  }
  const version = release?.version ?? releases.installedVersion
  logger.log('warn', 'release undone', { version, why: failure })
  await releases.fail(id, failure)
  return await startAgain(deps, init)
}
