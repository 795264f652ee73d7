import type { PeerDeclaration } from '@mycelium/component/peers'

/** The protocols of tasks, which the library serves. */
export const PEERS: readonly PeerDeclaration[] = [
  {
    carrier: 'channel',
    spec: { name: 'tasks/', summary: 'run tasks, if the node offers threads', callers: 'members' },
  },
  {
    carrier: 'transport',
    spec: {
      name: 'task-results',
      summary: 'take part in the verification of results',
      callers: 'members',
    },
  },
]
