import type { Duplex } from 'node:stream'
import type { BulkChannelProvider, Clock, Closable, NodeId } from '@mycelium/interface'
import { checkFactory } from '@mycelium/interface/arguments'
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
  init: { readonly service: string },
): ServiceClient & Closable {
  checkFactory('createServiceClient', [deps, { channels: 'object' }], [init, { service: 'string' }])
  const { service } = init
  const links = new InstanceLinks(
    { ...withClock(deps), onSuspended: () => {} },
    { purpose: `${PURPOSE_PREFIX_DEFAULT}${service}` },
  )
  return {
    connect: (node, options) => links.open(node, options),
    close: () => links.stop(),
    [Symbol.asyncDispose]: () => links.stop(),
  }
}
