import { setTimeout } from 'node:timers/promises'
import { NotReadyError, type Paths, type Standalone } from '@mycelium/component'
import { type CommandContext, localNodeOf } from '@mycelium/component/cli'
import { answerOf, obstacleOf } from './core/setup-plan.ts'
import { offerPorts } from './firewall.ts'
import { situationOf } from './situation.ts'
import { startService } from './start-service.ts'
import { examineMachine } from './systemd.ts'

const READY_MS_MAX = 120_000
const POLL_INTERVAL_MS = 250

/**
 * Prepares a machine that is no member: it offers to open its program's ports. With `isService` it
 * also installs the node's unit, and waits until the program runs.
 */
export async function setUpStandalone(
  standalone: Standalone,
  init: {
    readonly paths: Paths
    readonly args: readonly string[]
    readonly isService: boolean
    readonly openPorts: boolean | undefined
    readonly yes: boolean | undefined
  },
  context: CommandContext,
): Promise<void> {
  const { paths, args } = init
  const situation = await situationOf(init, context)
  const ports = standalone.ports.map(
    (port) => ({ protocol: 'tcp', first: port, last: port }) as const,
  )
  if (!situation.isUnit) await offerPorts(ports, answerOf(init.openPorts, situation), context)
  if (!init.isService) return
  const obstacle = obstacleOf(await examineMachine(await localNodeOf(context), paths))
  if (obstacle !== undefined) throw new NotReadyError(`--systemd: ${obstacle}`)
  await startService({ paths, args, answers: [], keepsOptions: false }, context, async (check) => {
    const endMs = performance.now() + READY_MS_MAX
    do {
      await setTimeout(POLL_INTERVAL_MS, undefined, { signal: context.signal })
      await check()
      if (performance.now() > endMs) throw new NotReadyError(`${standalone.what} does not answer`)
    } while (!(await standalone.isRunning()))
  })
}
