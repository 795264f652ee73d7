import type { PeerDeclaration } from '@mycelium/component/peers'

/** The protocol of processes, which the library serves. */
export const PEERS: readonly PeerDeclaration[] = [
  {
    carrier: 'transport',
    spec: {
      name: 'processes',
      summary: 'send to processes and their replicas, as far as their policy allows',
      callers: 'members',
    },
  },
]
