import type { Paths } from '@mycelium/component'
import type { CommandContext } from '@mycelium/component/cli'
import type { EffectiveConfig } from '../../config/config.ts'

interface Init {
  readonly paths: Paths
  readonly effective: EffectiveConfig
  readonly args: readonly string[]
  readonly isService: boolean
}

/** Runs `up` on a machine that serves a network without being a member. False if it is none. */
export async function upStandalone(init: Init, context: CommandContext): Promise<boolean> {
  for (const component of init.effective.composition.components) {
    const standalone = await component.loadStandalone?.(init.paths)
    if (standalone === undefined) continue
    if (init.isService) {
      await (await import('@mycelium/setup')).installStandalone(standalone, init, context)
      context.progress(`The service runs ${standalone.what}, also after a reboot.`)
      return true
    }
    const logger = (await import('../../daemon/daemon-logger.ts')).createDaemonLogger(
      init.effective,
    )
    await standalone.run({ logger, signal: context.signal }).finally(() => logger.flush?.())
    return true
  }
  return false
}
