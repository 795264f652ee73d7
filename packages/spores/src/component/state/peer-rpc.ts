import type { PeerDeclaration } from '@mycelium/component/peers'

/** The protocols of the shared state, which the library serves. */
export const PEERS: readonly PeerDeclaration[] = [
  {
    carrier: 'transport',
    spec: {
      name: 'raft',
      summary: 'take part in copying the shared state, if it may keep a replica',
      callers: 'members',
    },
  },
  {
    carrier: 'transport',
    spec: {
      name: 'primary',
      summary: 'read the shared state, and write the keys that its write policy allows',
      callers: 'members',
    },
  },
  {
    carrier: 'transport',
    spec: { name: 'primary-leases', summary: 'take, renew and read leases', callers: 'members' },
  },
]
