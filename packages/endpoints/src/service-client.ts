import type { Duplex } from 'node:stream'
import type { BulkChannelProvider, Clock, NodeId } from '@mycelium/interface'
import { withClock } from '@mycelium/interface/system'
import { PURPOSE_PREFIX_DEFAULT } from './constants.ts'
import { InstanceLinks } from './instance-links.ts'

/** Opens streams to chosen instances of one service, without a local port. */
export interface ServiceClient extends AsyncDisposable {
  /** Rejects as the channel provider does, or with `ERR_ENDPOINTS_REFUSED`. */
  connect(node: NodeId, options: { readonly signal: AbortSignal }): Promise<Duplex>
}

/** Creates a client for the instances that `serveInstances` serves. Disposal ends its streams. */
export function createServiceClient(
  deps: { readonly channels: BulkChannelProvider; readonly clock?: Clock },
  { service }: { readonly service: string },
): ServiceClient {
  const links = new InstanceLinks(
    { ...withClock(deps), onSuspended: () => {} },
    { purpose: `${PURPOSE_PREFIX_DEFAULT}${service}` },
  )
  return {
    connect: (node, options) => links.open(node, options),
    [Symbol.asyncDispose]: () => links.stop(),
  }
}
