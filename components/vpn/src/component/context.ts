import type { AccessContext } from '@mycelium/access/component'
import type { NodeContext, StateService } from '@mycelium/component'
import type { NetworkAddressContext } from '@mycelium/lan'
import type { GatewayOfNode } from '@mycelium/vms'

/** The node, with what the components in `needs` provide. */
export type Context = NodeContext &
  StateService &
  GatewayOfNode &
  NetworkAddressContext &
  AccessContext
