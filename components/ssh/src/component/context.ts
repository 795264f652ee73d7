import type { AccessContext } from '@mycelium/access/component'
import type { NodeContext, StateService, WithRemoteCommands } from '@mycelium/component'
import type { NetworkAddressContext } from '@mycelium/lan'
import type { HostKey } from './keys.ts'
import type { SshStore } from './store.ts'

export type SshDeps = NodeContext &
  StateService &
  AccessContext &
  NetworkAddressContext &
  WithRemoteCommands

/** The dependencies that all parts of the component share. */
export interface Context extends SshDeps {
  readonly store: SshStore
  /** The ports at this machine's addresses, and at that of the network. */
  readonly ports: { readonly own: number; readonly shared: number }
  /** @throws {NotReadyError} if this node lacks the key of the network's CA */
  readonly hostKey: () => HostKey
}
