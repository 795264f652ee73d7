import type { PeerDeclaration } from '@mycelium/component/peers'

/** The tunnel between pods, which the library serves. */
export const PEERS: readonly PeerDeclaration[] = [
  {
    carrier: 'channel',
    spec: {
      name: 'pods/1',
      summary: 'exchange the packets of pods, if it is a machine of the cluster',
      callers: 'members',
    },
  },
]
