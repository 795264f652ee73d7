import { setTimeout } from 'node:timers/promises'
import { NotReadyError, type Paths, type Standalone } from '@mycelium/component'
import { type CommandContext, localNodeOf } from '@mycelium/component/cli'
import { obstacleOf } from './core/setup-plan.ts'
import { startService } from './start-service.ts'
import { examineMachine } from './systemd.ts'

const READY_MS_MAX = 120_000
const POLL_INTERVAL_MS = 250

/** Installs the node's unit on a machine that is no member, and waits until its program runs. */
export async function installStandalone(
  standalone: Standalone,
  { paths, args }: { readonly paths: Paths; readonly args: readonly string[] },
  context: CommandContext,
): Promise<void> {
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
