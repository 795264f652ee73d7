/** The commands of a machine that serves a network without being a member, such as an edge. */
import { NotReadyError, type Paths, type Standalone, STANDALONE_HOOK } from '@mycelium/component'
import type { CommandContext } from '@mycelium/component/cli'
import { hookOf } from '@mycelium/component/host'
import type { Composition } from '../composition.ts'
import type { EffectiveConfig } from '../config/config.ts'

interface UpInit {
  readonly paths: Paths
  readonly effective: EffectiveConfig
  readonly args: readonly string[]
  readonly isService: boolean
  readonly openPorts: boolean | undefined
  readonly yes: boolean | undefined
}

async function findStandalone(
  { components }: Composition,
  paths: Paths,
): Promise<Standalone | undefined> {
  for (const component of components) {
    const standalone = await hookOf(component, STANDALONE_HOOK)?.(paths)
    if (standalone !== undefined) return standalone
  }
  return undefined
}

/** Runs `up` on such a machine. Returns false on any other. */
export async function upStandalone(init: UpInit, context: CommandContext): Promise<boolean> {
  const standalone = await findStandalone(init.effective.composition, init.paths)
  if (standalone === undefined) return false
  const { setUpStandalone } = await import('@mycelium/setup')
  await setUpStandalone(standalone, init, context)
  if (init.isService) {
    context.progress(`The service runs ${standalone.what}, also after a reboot.`)
    return true
  }
  const logger = (await import('../daemon/daemon-logger.ts')).createDaemonLogger(init.effective)
  await standalone.run({ logger, signal: context.signal }).finally(() => logger.flush?.())
  return true
}

/**
 * Returns the error to report when a command has found no node. Such a machine never has one, and
 * `systemctl start` returns before a node listens.
 */
export async function explainMissingNode(
  cause: unknown,
  composition: Composition,
  paths: Paths,
): Promise<unknown> {
  // The directory of a node may be unreadable, and that must not hide the first error.
  const standalone = await findStandalone(composition, paths).catch(() => undefined)
  if (standalone === undefined) {
    const { isServiceStarted } = await import('@mycelium/setup')
    if (!(await isServiceStarted(paths).catch(() => false))) return cause
    const fix = 'wait for it with mycelium status --wait; if that fails, see journalctl -u mycelium'
    return new NotReadyError("the node's service is starting", { cause, fix })
  }
  const problem = `this machine is no node, but ${standalone.what}`
  return (await standalone.isRunning())
    ? new NotReadyError(`${problem}, which runs`, { cause, fix: 'repeat this on a full node' })
    : new NotReadyError(`${problem}, which is stopped`, { cause, fix: 'mycelium up --systemd' })
}
