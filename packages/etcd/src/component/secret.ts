import { SharedSecret } from '@mycelium/component/records'
import { CONFIG_PREFIX } from '@mycelium/spores'

/**
 * The CA of the etcd API, which every full node has in its replica of the shared state. Its record
 * exists once a client may trust it.
 */
export const AUTHORITY_SECRET: SharedSecret = new SharedSecret({
  records: `${CONFIG_PREFIX}etcd/`,
  field: 'holders',
  owner: 'the etcd API',
  contents: {
    'etcd-ca': {
      title: 'the CA of the etcd API',
      fix:
        'mycelium etcd reset --yes, restart the nodes that serve the API, ' +
        'and give each client new files from mycelium etcd admit NAME DIRECTORY',
    },
  },
})
