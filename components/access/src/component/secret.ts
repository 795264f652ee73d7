import { SharedSecret } from '@mycelium/component/records'
import { CA_KEY } from '../constants.ts'
import type { CaRecord } from './store.ts'

/** The private key of the network's CA. */
export const CA_SECRET: SharedSecret<CaRecord> = new SharedSecret({
  records: CA_KEY,
  field: 'copies',
  purposeOf: () => 'authority of the network for HTTPS',
  owner: "the network's CA",
  contents: {
    'network-ca': {
      title:
        "the key of the network's CA, which also secures the page, logins, SSH and " +
        'the hashes of passwords',
      fix: 'mycelium ca replace. Nobody should use an old password again, here or elsewhere',
    },
  },
})
