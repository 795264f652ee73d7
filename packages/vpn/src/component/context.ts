import type { AccessContext } from '@mycelium/access/component'
import type { NodeContext } from '@mycelium/component'
import type { PrimaryState } from '@mycelium/spores/component'
import type { GatewayOfNode, NetworkAddressContext } from '@mycelium/vms'

/** The node, with what the components in `needs` provide. */
export type Context = NodeContext &
  PrimaryState &
  GatewayOfNode &
  NetworkAddressContext &
  AccessContext
