import type { AccessContext } from '@mycelium/access/component'
import type { NodeContext, StateService, WithRemoteCommands } from '@mycelium/component'
import type { NetworkAddressContext } from '@mycelium/lan'

/** What the page gets from the node, and from the components that it needs. */
export type Context = NodeContext &
  StateService &
  AccessContext &
  NetworkAddressContext &
  WithRemoteCommands
