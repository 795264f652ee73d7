import { SharedSecret } from '@mycelium/component/records'
import { CEPH_KEY } from '@mycelium/storage/component'

interface Cluster {
  readonly fsid: string
  readonly allow: readonly string[]
}

/** The key of the Ceph user. */
export const USER_KEY: SharedSecret<Cluster> = new SharedSecret({
  records: CEPH_KEY,
  field: 'keys',
  purposeOf: ({ fsid }) => `key of Ceph ${fsid}`,
  usersOf: ({ allow }, fullNodes) => [...fullNodes, ...allow],
  owner: 'Ceph',
  contents: {
    'ceph-key': {
      title: 'the key of the Ceph user',
      fix:
        'give another user to "ceph add", restart the daemons that have volumes open, and ' +
        'delete the former user',
    },
  },
})
