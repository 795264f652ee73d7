import { SharedSecret } from '@mycelium/component/records'
import { BRIDGES_KEY } from './constants.ts'

interface Linked {
  readonly name: string
  readonly link: object
}

/** This side's key of a bridge. */
export const BRIDGE_KEY: SharedSecret<Linked> = new SharedSecret({
  records: BRIDGES_KEY,
  entriesOf: ({ bridges }: { readonly bridges: readonly Linked[] }) => bridges,
  within: 'link',
  field: 'copies',
  purposeOf: () => 'key of a bridge',
  nameOf: ({ name }) => name,
  owner: 'the bridge',
  contents: {
    'bridge-key': {
      title: 'the key of a bridge',
      fix:
        'one network runs bridge invite with --replace, and the other accepts that token with ' +
        '--replace',
    },
  },
})
