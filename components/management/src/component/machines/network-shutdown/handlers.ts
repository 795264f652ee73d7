/** The commands that shut the whole network down and resume it. */
import { isFullNode, NotReadyError } from '@mycelium/component'
import { NotAuthorityError } from '@mycelium/identity'
import { pause } from '@mycelium/interface/system'
import type { ShutdownReport } from '../commands.ts'
import type { Context } from '../context.ts'
import { Coordinator } from './coordinator.ts'

const REFUSAL_DELAY_MS = 5_000

/** Runs a shutdown, or joins the one that this node runs. It goes on if the caller leaves. */
export async function shutDown(
  context: Context,
  { seconds }: { readonly seconds: number },
): Promise<ShutdownReport> {
  const { shutdown, halt } = context
  if (!isFullNode(context)) throw new NotAuthorityError()
  if (halt === undefined)
    throw new NotReadyError('this node is trying a release or settings', { fix: 'try again' })
  if (shutdown.isOver) return await shutdown.report
  // Another full node may finish first.
  return await Promise.race([
    (shutdown.running ??= new Coordinator(context, seconds * 1_000).run()),
    shutdown.report,
  ])
}

/**
 * A daemon that runs has nothing to resume, since its guests start by themselves. One that takes
 * part in a shutdown refuses only after a while, so that repetitions do not flood the audit log.
 */
export async function resumeAll({ shutdown, clock }: Context): Promise<Record<string, never>> {
  if (shutdown.phase !== undefined) await pause(REFUSAL_DELAY_MS, shutdown.stopped, clock)
  if (shutdown.phase === undefined) return {}
  throw new NotReadyError('the shutdown is still under way', { fix: 'try again when it has ended' })
}
