/** What this component provides to those that serve people in other ways, such as the page. */
import type { IncomingHttpHeaders } from 'node:http'
import type { RemoteCaller } from '@mycelium/component'
import type { AbortOptions } from '@mycelium/interface'
import type { KeylessCaller } from './authentication.ts'
import type { BrowserLogins } from './browser/logins.ts'
import type { NetworkAuthority } from './network-ca.ts'
import type { SshKeys } from './ssh-keys.ts'
import type { AccessStore } from './store.ts'

/** The context that `ACCESS_SERVICE` adds. */
export interface AccessContext {
  readonly access: {
    readonly accounts: Pick<AccessStore, 'cached' | 'read' | 'tryRead' | 'change'>
    readonly authority: NetworkAuthority
    readonly sshKeys: SshKeys
    /** Returns the caller whose key the headers have, or rejects with `ERR_NODE_FORBIDDEN`. */
    authenticate(headers: IncomingHttpHeaders, address: string): Promise<RemoteCaller>
    /** Returns a caller whom another component has authenticated. */
    callerWith(caller: KeylessCaller): Promise<RemoteCaller & { readonly isStale: boolean }>
    /** Rejects with `ERR_NODE_USAGE` if a scope of these grants is repeated or does not exist. */
    checkScopes(grants: readonly string[], options: AbortOptions): Promise<void>
    /** Loads the logins by code, password and passkey. */
    logins(): Promise<BrowserLogins>
    /** The host for a listener that exposes no more than the node does. Undefined means all. */
    readonly listenHost: string | undefined
    /** Returns the addresses at which clients reach such a listener, as `HOST:PORT`. */
    addressesAt(port: number): string[]
  }
}
