import { SharedSecret } from '@mycelium/component/records'
import { EDGE_KEY } from './commands.ts'
import type { EdgeRecord } from './store.ts'

/** Every full node can add keys to the edge's roster, and one has made the edge's own key. */
export const EDGE_ACCESS: SharedSecret<EdgeRecord> = new SharedSecret({
  records: EDGE_KEY,
  field: 'holders',
  owner: 'the edge',
  contents: {
    'edge-access': {
      title: "the edge's key, or keys that it has made the edge admit",
      fix:
        'run mycelium edge remove and mycelium edge add ADDRESS. Then stop the service on the ' +
        'edge, give the new token to mycelium edge enable --token-file -, and start it again',
    },
  },
})
