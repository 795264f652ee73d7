import { SharedSecret } from '@mycelium/component/records'
import { CONFIG_PREFIX } from '@mycelium/spores'

/** The key of the roster in the shared state. */
export const ROSTER_KEY: string = `${CONFIG_PREFIX}kubernetes`

/**
 * The secrets of the cluster, which every full node has in its replica of the shared state. They
 * are erased together with the roster.
 */
export const CLUSTER_SECRET: SharedSecret = new SharedSecret({
  records: ROSTER_KEY,
  field: 'holders',
  owner: 'the cluster',
  contents: {
    'kubernetes-keys': {
      title: 'the CA, the tokens and the Secrets of Kubernetes',
      fix:
        "save the cluster's objects, run mycelium kubernetes disable on each of its machines, " +
        'with --erase on the last server, and enable it again with new values in its Secrets',
    },
  },
})
