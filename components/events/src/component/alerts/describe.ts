import { unlessAborted } from '@mycelium/interface/system'
import type { Occasion } from '../../core/alert-message.ts'
import type { Overview } from '../../core/overview.ts'
import type { Context } from '../context.ts'

export function networkNameOf({ membership }: Context): string {
  return membership.status().network?.name ?? 'the network'
}

/** Returns the present overview, with the name of the network. */
export async function readOverview(
  context: Context,
  signal: AbortSignal,
): Promise<Overview & Occasion> {
  const overview = await unlessAborted(context.call('overview.show', {}, { signal }), signal)
  // SAFETY: a command's result follows its specification.
  return { ...(overview as Overview), network: networkNameOf(context) }
}
