import type { PeerDeclaration } from '@mycelium/component/peers'
import { NET_BENCH } from './net-bench.ts'
import { PORT_TESTS } from './port-check.ts'

/** What other nodes ask of the links. The library serves the introductions itself. */
export const PEERS: readonly PeerDeclaration[] = [
  {
    carrier: 'transport',
    spec: {
      name: 'links',
      summary: 'ask how to open a channel to the node, and whether that is alive',
      callers: 'members',
    },
  },
  PORT_TESTS,
  NET_BENCH,
]
