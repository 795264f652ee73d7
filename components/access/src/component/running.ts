import type { ConfigOf, NodeContext, Providing, StateService } from '@mycelium/component'
import { announcedAddresses, listenHostOf } from '../core/addresses.ts'
import { KeyAuthenticator } from './authentication.ts'
import type { BrowserLogins } from './browser/logins.ts'
import type { Commands } from './commands.ts'
import type { Context } from './context.ts'
import { onFullNode } from './full-node.ts'
import { caHandlers } from './handlers/ca.ts'
import { checkScopes } from './handlers/issue.ts'
import { keyHandlers, loginHandlers } from './handlers/keys.ts'
import { namespaceHandlers } from './handlers/namespaces.ts'
import { personHandlers } from './handlers/people.ts'
import { NamespaceContents } from './namespace-contents.ts'
import { NetworkAuthority } from './network-ca.ts'
import { Reconciler } from './reconciler.ts'
import type { AccessContext } from './services.ts'
import type { ACCESS_SHAPE } from './settings.ts'
import { SshKeys } from './ssh-keys.ts'
import { AccessStore } from './store.ts'

const LOOPBACK = ['/ip4/127.0.0.1']

/** Creates the running component, with its command handlers and its listener. */
export function createAccess(
  node: NodeContext & StateService,
  { accessPort, staleLogins }: ConfigOf<typeof ACCESS_SHAPE>,
): Providing<Commands, AccessContext> {
  const [store, contents] = [new AccessStore(node), new NamespaceContents(node)]
  const context = { ...node, store, contents, staleLogins }
  const keys = new KeyAuthenticator(context)
  const access = servicesOf(context, keys)
  const reconciler = new Reconciler({ ...context, keys, access }, accessPort)
  const deps = { ...context, reconciler }
  return {
    handlers: onFullNode<Commands>(context, {
      ...personHandlers(deps),
      ...keyHandlers(deps),
      ...loginHandlers(deps),
      ...namespaceHandlers(deps),
      ...caHandlers(deps),
    }),
    provides: { access },
    start: () => reconciler.start(),
    offers: () => reconciler.offers,
    findings: () => reconciler.faults,
    [Symbol.asyncDispose]: () => reconciler[Symbol.asyncDispose](),
  }
}

function servicesOf(context: Context, keys: KeyAuthenticator): AccessContext['access'] {
  const { isDev, listen, fabric } = context
  const authority = new NetworkAuthority(context)
  let logins: BrowserLogins | undefined
  return {
    accounts: context.store,
    authority,
    sshKeys: new SshKeys(context, keys),
    authenticate: (headers, address) => keys.authenticate(headers, address),
    callerWith: (caller) => keys.callerWith(caller),
    checkScopes: (grants, options) => checkScopes(context, grants, options),
    logins: async () => {
      const { BrowserLogins } = await import('./browser/logins.ts')
      return (logins ??= new BrowserLogins(context, authority))
    },
    listenHost: listenHostOf(isDev ? LOOPBACK : listen),
    addressesAt: (port) => announcedAddresses(isDev ? LOOPBACK : fabric.addresses, port),
  }
}
