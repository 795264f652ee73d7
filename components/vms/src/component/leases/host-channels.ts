/** Serves the channels over which host processes on other machines take their leases. */
import type { RunningComponent } from '@mycelium/component'
import { PeerChannel, type PeerChannelDeps } from '@mycelium/component/peers'
import type { BulkChannel, NodeId } from '@mycelium/interface'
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
