/** Channels that host processes open to a daemon. */
import type { NodeContext, RunningComponent } from '@mycelium/component'
import { PeerChannel, type PeerChannelDeps } from '@mycelium/component/peers'
import type { BulkChannel, NodeId } from '@mycelium/interface'
import type { UnixChannels } from '@mycelium/rhizomorph'
import type { PrimaryState } from '@mycelium/spores/component'
import { partsOf } from '../../host-protocol/purposes.ts'

/** The daemon serves the leases. Gateways and host processes serve the other purposes. */
export const HOST_CHANNELS = new PeerChannel({
  name: 'vm/',
  summary: 'take the lease of a VM, and exchange its checkpoints and frames, for a host process',
  callers: 'members',
})

/**
 * Creates the `vm-leases` component, which accepts lease channels from host processes on other
 * machines.
 */
export function createHostLeases(
  context: PeerChannelDeps & Pick<PrimaryState, 'leaseDoor'>,
): RunningComponent {
  const serve = async (channel: BulkChannel): Promise<void> => {
    const { vm, what } = partsOf(channel.purpose)
    if (what !== 'leases')
      return channel.abort(new Error(`no handler for the channel ${channel.purpose}`))
    await context.leaseDoor.serve(`${channel.remote}/${vm}` as NodeId, channel)
  }
  return { handlers: {}, start: ({ signal }) => void HOST_CHANNELS.serve(context, serve, signal) }
}

/** Accepts channels from this machine's host processes until `signal` aborts. Never rejects. */
export async function acceptHosts(
  { near, logger }: { readonly near: UnixChannels } & Pick<NodeContext, 'logger'>,
  serve: (channel: BulkChannel) => Promise<void>,
  { signal }: { readonly signal: AbortSignal },
): Promise<void> {
  try {
    for await (const channel of near.accept('vm/', { signal })) void serve(channel)
  } catch (error) {
    if (!signal.aborted)
      logger.log('error', 'hosts of VMs are not served', { error: String(error) })
  }
}
