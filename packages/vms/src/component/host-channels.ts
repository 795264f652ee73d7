/** Channels that host processes open to a daemon. */
import type { Links, NodeContext, RunningComponent } from '@mycelium/component'
import type { BulkChannel, NodeId } from '@mycelium/interface'
import type { PrimaryState } from '@mycelium/spores/component'
import { partsOf } from './purposes.ts'

/**
 * Creates the `vm-leases` component, which accepts lease channels from host processes on other
 * machines.
 */
export function createHostLeases(
  context: Pick<NodeContext & Links & PrimaryState, 'channels' | 'logger' | 'leaseDoor'>,
): RunningComponent {
  const serve = async (channel: BulkChannel): Promise<void> => {
    const { vm, what } = partsOf(channel.purpose)
    if (what !== 'leases')
      return channel.abort(new Error(`no handler for the channel ${channel.purpose}`))
    await context.leaseDoor.serve(`${channel.remote}/${vm}` as NodeId, channel)
  }
  return { handlers: {}, start: (run) => void acceptHosts(context, serve, run) }
}

/** Accepts channels from host processes until `signal` aborts. Never rejects. */
export async function acceptHosts(
  { channels, logger }: Links & Pick<NodeContext, 'logger'>,
  serve: (channel: BulkChannel) => Promise<void>,
  { signal }: { readonly signal: AbortSignal },
): Promise<void> {
  try {
    for await (const channel of channels.accept('vm/', { signal })) void serve(channel)
  } catch (error) {
    if (!signal.aborted)
      logger.log('error', 'hosts of VMs are not served', { error: String(error) })
  }
}
