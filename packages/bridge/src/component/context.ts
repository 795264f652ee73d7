import type { AccessContext } from '@mycelium/access/component'
import type { Links, NodeContext, StateService, WithRemoteCommands } from '@mycelium/component'
import type { NetworkAddressContext } from '@mycelium/lan'
import type { GatewayOfNode, VmsOfNode } from '@mycelium/vms'
import type { Stores } from './backups/peer-rpc.ts'
import type { BridgeStore } from './store.ts'

/** The node, with what the components in `needs` provide. */
export type BridgesDeps = NodeContext &
  Links &
  StateService &
  WithRemoteCommands &
  GatewayOfNode &
  VmsOfNode &
  NetworkAddressContext &
  AccessContext

/** The dependencies that all parts of the component share. */
export interface Context extends BridgesDeps {
  readonly store: BridgeStore
  readonly stores: Stores
}
