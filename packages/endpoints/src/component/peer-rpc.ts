import type { PeerDeclaration } from '@mycelium/component/peers'

/** The protocol of endpoints, which the library serves. */
export const PEERS: readonly PeerDeclaration[] = [
  {
    carrier: 'channel',
    spec: {
      name: 'endpoint/',
      summary: 'connect to the services that the node offers to it',
      callers: 'members',
    },
  },
]
